// With --dry-run, no command changes anything on the server or on disk, whatever else is switched on.
import {mkdirSync, readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {createDeletable} from '#support/fixtures/deletable.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {commands, typed} from '#support/program/build.ts'
import {connectTo} from '#support/servers/client.ts'
import {startSystem} from '#support/servers/system.ts'

const system = await startSystem({config: (name) => `server_name: ${name}`})
const {api} = await connectTo(system.servers[0]!.url.replace('://', '://app:p@'))
const home = temporaryFolder()
const options = {home, cwd: home, env: {EDITOR: 'true'}}

const BENCH_PUBLISHERS = ['pub', 'pubsub', 'latency', 'service request']
const BENCH_STORES = ['js pub async', 'js pub atomic', 'js pub fast', 'js pub sync', 'js pubsub']

/** The arguments with which each command would change something, and its exit code unless 10. */
const ARGUMENTS: {[command: string]: string | [string, code: number]} = {
  'account restore': 'gone',
  apply: 'new.yaml --set shop',
  'auth account exports rm': '"prices.>" APP',
  'auth account imports rm': '"prices.>" BUYER',
  'auth account keys rm': 'APP --key reader',
  'auth account mappings rm': 'APP old',
  'auth account push': ['APP', 4],
  'auth account rm': 'BUYER',
  'auth operator keys rm': 'ACME',
  'auth operator rm': 'ACME',
  'auth user rm': 'ann APP',
  'backup edit': ['gone/GONE edited --subject gone', 0],
  'backup restore account': 'gone',
  'backup restore stream': 'gone/GONE',
  ...Object.fromEntries(BENCH_PUBLISHERS.map((kind) => [`bench ${kind}`, 'events --msgs 5'])),
  ...Object.fromEntries(
    BENCH_STORES.map((kind) => [`bench ${kind}`, 'full --stream FULL --msgs 5']),
  ),
  'bench js consume': '--stream JOBS --consumer TAKER --msgs 1',
  'bench js fetch': '--stream JOBS --consumer TAKER --msgs 1',
  'bench js ordered': '--stream FULL --msgs 1',
  'bench kv put': '--bucket CONFIG --msgs 5',
  'bench object put': '--bucket FILES --msgs 5',
  'bench run': 'plan.yaml',
  'consumer add': 'ORDERS NEW',
  'consumer cluster evacuate': ['ORDERS WORKER N3', 1],
  'consumer copy': 'ORDERS WORKER NEW',
  'consumer edit': 'ORDERS WORKER --max-deliver 3',
  'consumer pause': 'ORDERS C1 1h',
  'consumer reset': 'ORDERS WORKER --sequence 5',
  'consumer resume': 'ORDERS C2',
  'consumer rm': 'ORDERS WORKER',
  'context rm': 'old',
  'dead-letters drop': '1',
  'dead-letters replay': '1',
  'kv add': 'NEW',
  'kv compact': 'SHORT --older-than 0s',
  'kv del': 'CONFIG a',
  'kv edit': 'CONFIG --history 1',
  'kv import': ['CONFIG keys.ndjson', 0],
  'kv purge': 'CONFIG a',
  'object add': 'NEW',
  'object del': 'FILES large',
  'object edit': 'REPORTS --ttl 1m',
  'object sync': 'site FILES',
  'plugins rm': 'greet',
  'server account purge': 'APP',
  'server cluster evacuate': 'N3',
  'server cluster peer-remove': 'N3',
  'server cluster rescue': ['', 0],
  'stream add': 'NEW --subjects new',
  'stream cluster cancel-move': ['ORDERS', 1],
  'stream cluster evacuate': 'ORDERS N3',
  'stream cluster peer-remove': 'ORDERS N3',
  'stream copy': 'EVENTS NEW --subjects new',
  'stream edit': 'EVENTS --max-msgs 1',
  'stream purge': 'EVENTS',
  'stream restore': 'gone/GONE',
  'stream rm': 'EVENTS',
  'stream rmm': 'EVENTS 1',
}

const FILES = {
  'new.yaml': 'streams: [{name: NEW}]',
  'plan.yaml': 'stages: [{name: one, jobs: [{kind: pub, subject: full, msgs: 5}]}]',
  'keys.ndjson': '{"key": "a", "value": "3"}\n{"key": "new", "value": "1"}\n',
  'site/index.html': 'hello',
}

beforeAll(async () => {
  mkdirSync(join(home, 'site'))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(home, name), text)
  await createDeletable(system.app, options, [
    'stream add GONE --subjects gone --defaults',
    'publish gone text --jetstream',
    'backup stream GONE gone/GONE',
    'stream rm GONE --force',
    'stream add FULL --subjects full --max-msgs 1 --allow-batch --allow-fast --defaults',
    'publish full text --jetstream',
    'stream add JOBS --subjects jobs --retention work --defaults',
    'consumer add JOBS TAKER --pull --defaults',
    'publish jobs text --jetstream',
    'consumer pause ORDERS C2 1h --force',
    'kv del SHORT a --force',
  ])
})

/** Without the temporary consumers of readers, which a server removes a little later. */
async function readServer() {
  const {streams} = await api('STREAM.LIST')
  const state: unknown[] = []
  for (const {
    config,
    created,
    state: {messages, last_seq},
  } of streams) {
    state.push({config, created, messages, last_seq})
    for (const consumer of (await api(`CONSUMER.LIST.${config.name}`)).consumers) {
      const {config, delivered, num_ack_pending} = consumer
      if (!config.durable_name) continue
      state.push({config, delivered: delivered.stream_seq, num_ack_pending})
    }
  }
  return state
}

const readDisk = () =>
  readdirSync(home, {recursive: true, encoding: 'utf8'}).map((name) => {
    const path = join(home, name)
    return [name, statSync(path).isFile() ? readFileSync(path, 'latin1') : 'folder']
  })

test.each(
  commands.filter(({flags}) => 'dry-run' in flags).map((one) => [typed(one), one] as const),
)('%s', async (name, {flags}) => {
  expect(Object.keys(ARGUMENTS), 'add the command to ARGUMENTS').toContain(name)
  const [words, code = 10] = [ARGUMENTS[name]!].flat()
  const nats = name.startsWith('server ') ? system.nats : system.app
  const line = `${name} ${words} --dry-run`
  const switches = Object.values(flags)
    .filter((flag) => flag.type === 'boolean' && flag.name !== 'dry-run')
    .flatMap((flag) => [`--${flag.name}`, ...(flag.allowNo ? [`--no-${flag.name}`] : [])])

  const before = [await readServer(), readDisk()]
  expect((await nats(line, options)).code).toBe(code)
  for (const one of switches) await nats(`${line} ${one}`, options)
  expect([await readServer(), readDisk()]).toEqual(before)
})
