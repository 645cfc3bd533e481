import {CONFIG_FILES} from './backups.ts'
import {toLine} from './lines.ts'
import type {Case} from './run.ts'
import type {Shape} from './shapes.ts'

// Lines that servers refuse, or that lose messages of a backup, next to similar ones that work.

const ROOM: Shape = {name: 'a stream with room', config: {}}
const QUEUE: Shape = {name: 'a work queue', config: {retention: 'workqueue'}, filter: 'orders.new'}
const SMALL: Shape = {
  name: 'a small account',
  config: {max_bytes: 10_000},
  limits: '{max_file: 100000, max_mem: 100000, max_consumers: 2, max_ack_pending: 2000}',
}
const NO_MORE: Shape = {
  name: 'an account with all its streams',
  config: {},
  limits: '{max_streams: 5}',
}
const FULL: Shape = {name: 'a full stream', config: {max_msgs: 10, discard: 'new'}}
const PAUSED: Shape = {
  name: 'a paused consumer',
  config: {},
  idle: {pause_until: '2100-01-01T00:00:00Z'},
}
const SEALED: Shape = {name: 'sealed streams', config: {}, later: {sealed: true}}
const LOCKED: Shape = {
  name: 'streams that deny deletions',
  config: {},
  later: {deny_delete: true, deny_purge: true, allow_rollup_hdrs: false},
}

const starting = (idle: {deliver_policy: string} & Record<string, unknown>): Shape => ({
  name: `a consumer with ${idle.deliver_policy}`,
  config: {},
  idle,
})

const add = (flags: string) => `stream add NEW --defaults ${flags}`
const addConsumer = (flags: string) => `consumer add ORDERS NEW --defaults ${flags}`
const BENCH = '--msgs 3 --force'

/** Commands that delete from streams or write to them. */
const WRITING = [
  'stream purge ORDERS --force',
  'stream rmm ORDERS 5 --force',
  'kv del CONFIG app.theme --force',
  'kv purge CONFIG app.theme --force',
  'kv purge CONFIG "app.>" --force',
  'kv compact CONFIG --force',
  'kv import CONFIG config.ndjson',
  'object del FILES report.pdf --force',
  'object del FILES --markers --force',
  'object sync site FILES --delete --force',
  'dead-letters drop --all --force',
  'dead-letters replay --all --force',
  `bench js pub sync orders.new --stream ORDERS --purge ${BENCH}`,
  `bench js pub sync orders.new --stream ORDERS ${BENCH}`,
  `bench kv put --bucket CONFIG ${BENCH}`,
]

/** What servers of different versions handle differently. */
const BY_VERSION: [Shape, string[]][] = [
  [
    ROOM,
    [
      ...CONFIG_FILES.map((file) => `backup restore stream saved/SAVED --config ${file}`),
      add('--subjects ">"'),
      add('--subjects new --compression s2'),
      addConsumer('--pull --filter other'),
      'stream edit ORDERS --max-consumers 5 --force',
    ],
  ],
  [
    SMALL,
    [
      'backup restore stream saved/SAVED',
      'backup restore stream saved/SAVED --config reserved.json',
      add('--subjects new --max-bytes 90000'),
      add('--subjects new --max-bytes 90001'),
      'stream edit ORDERS --max-bytes 100000 --force',
      'stream edit ORDERS --max-bytes 100001 --force',
    ],
  ],
]

const OTHERS: [Shape, string[]][] = [
  [
    ROOM,
    [
      'backup restore stream damaged/SAVED',
      'backup restore account damaged',
      'backup restore stream ttl/EXPIRED',
      'backup restore stream ttl/MISSPELT',
      'backup edit damaged/SAVED edited',
      'stream add ORDERS --subjects other --defaults',
      add('--subjects orders.new'),
      add('--subjects "new.*,new.a"'),
      add('--subjects new --replicas 3'),
      add('--subjects new --deny-purge --allow-rollup'),
      add('--subjects new --max-age 1m --dupe-window 2m'),
      add('--subjects new --discard-per-subject'),
      add('--subjects new --allow-counter --discard new'),
      add('--subjects new --republish-source new --republish-destination new'),
      add('--mirror ORDERS --allow-batch'),
      ...[1, 2].map((index) =>
        add(
          `--subjects "new.*" --transform-source "new.*" --transform-destination "a.{{wildcard(${index})}}"`,
        ),
      ),
      'stream edit ORDERS --retention work --force',
      'stream edit ORDERS --subjects "orders.>,jobs.new" --force',
      'stream rmm ORDERS 99 --force',
      'kv edit CONFIG --replicas 3 --force',
      'consumer add ORDERS DISPATCH --pull --deliver last --defaults',
      addConsumer('--pull --replicas 3'),
      addConsumer('--pull --filter "orders.*,orders.new"'),
      addConsumer('--target orders.pushed'),
      addConsumer('--target pushed'),
      'apply -f protected.yaml --yes',
      'apply -f recreate.yaml --yes',
      'apply -f consumers.yaml --yes',
      `bench js pub sync other ${BENCH}`,
      `bench js pub sync other --stream ORDERS ${BENCH}`,
      `bench js pub sync other --create ${BENCH}`,
      `bench js pub sync orders.new --create ${BENCH}`,
      `bench js consume --stream NONE ${BENCH}`,
      `bench js consume --stream ORDERS --consumer NONE ${BENCH}`,
    ],
  ],
  [
    starting({deliver_policy: 'new'}),
    ['consumer reset ORDERS IDLE --force', 'consumer reset ORDERS IDLE --from 1h --force'],
  ],
  [
    starting({deliver_policy: 'by_start_sequence', opt_start_seq: 5}),
    [4, 5].map((sequence) => `consumer reset ORDERS IDLE --sequence ${sequence} --force`),
  ],
  [
    starting({deliver_policy: 'by_start_time', opt_start_time: '2100-01-01T00:00:00Z'}),
    [10, 11].map((sequence) => `consumer reset ORDERS IDLE --sequence ${sequence} --force`),
  ],
  [
    {name: 'the origin of a mirror', config: {max_msg_size: 100}, copy: {mirror: {name: 'ORDERS'}}},
    [
      'stream edit ORDERS --source COPY --force',
      add('--source ORDERS --max-msg-size 99'),
      add('--source ORDERS --max-msg-size 100'),
      add('--source ORDERS --source COPY'),
    ],
  ],
  [
    QUEUE,
    [
      addConsumer('--pull'),
      addConsumer('--pull --filter orders.eu'),
      addConsumer('--pull --filter orders.eu --deliver new'),
      addConsumer('--pull --filter orders.eu --ack all'),
      `bench js fetch --stream ORDERS ${BENCH}`,
    ],
  ],
  [
    SMALL,
    [
      add('--subjects new --max-consumers 3'),
      addConsumer('--pull'),
      'consumer edit ORDERS IDLE --max-pending 2000 --force',
      'consumer edit ORDERS IDLE --max-pending 2001 --force',
      'object edit FILES --max-bucket-size 1MB --force',
      'apply -f two.yaml --yes',
      'object sync large FILES',
      `bench js pub sync other --create ${BENCH}`,
    ],
  ],
  [
    NO_MORE,
    [
      add('--subjects new'),
      'stream copy ORDERS NEW --subjects new',
      'stream edit ORDERS --max-msgs 99 --force',
      'backup restore account saved',
      'apply -f recreate.yaml --yes --recreate --allow-delete ORDERS',
      `bench kv put ${BENCH}`,
    ],
  ],
  [
    FULL,
    ['dead-letters replay --all --force', `bench js pub sync orders.new --stream ORDERS ${BENCH}`],
  ],
  [SEALED, WRITING],
  [LOCKED, [...WRITING, 'stream edit ORDERS --no-deny-purge --force']],
]

const toCases = (table: [Shape, string[]][]): Case[] =>
  table.flatMap(([shape, lines]) =>
    lines.map((words) => ({line: toLine(words), shape, replicas: 1})),
  )

export const OBSTACLES_BY_VERSION = toCases(BY_VERSION)
export const OBSTACLES = toCases([...BY_VERSION, ...OTHERS])

/** Lines that change the store of `auth` or the plugins, in this order, with their exit codes. */
export const LOCAL_LINES: [line: string, code: number][] = [
  ['context rm old --force', 0],
  ['plugins rm greet --force', 0],
  ['auth account rm SYSTEM --force', 2],
  ['auth account exports rm "prices.>" APP --force', 0],
  ['auth account imports rm "prices.>" BUYER --force', 0],
  ['auth account mappings rm APP old', 0],
  ['auth account keys rm APP --key reader --force', 0],
  ['auth user rm ann APP --force', 0],
  ['auth operator keys rm ACME --force', 0],
  ['auth account rm BUYER --force', 0],
  ['auth operator rm ACME --force', 0],
]

/** Lines that need a cluster with a server to spare. */
export const EVACUATIONS = toCases([
  [
    ROOM,
    [
      'stream cluster evacuate ORDERS LEADER --force',
      'consumer cluster evacuate ORDERS DISPATCH LEADER --force',
    ],
  ],
])

export const RESUMING = toCases([[PAUSED, ['consumer resume ORDERS IDLE --force']]])
