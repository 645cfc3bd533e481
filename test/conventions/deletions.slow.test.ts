import {beforeAll, expect, test} from 'vitest'
import {createDeletable} from '#support/fixtures/deletable.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {commands, typed} from '#support/program/build.ts'
import {startSystem} from '#support/servers/system.ts'

// Every command that deletes something reports exactly what it deleted, because a script may have
// passed an empty variable. With --dry-run, it reports the same numbers without asking or changing
// anything.

const system = await startSystem({config: (name) => `server_name: ${name}`})
const home = temporaryFolder()
const run = (line: string) =>
  line.startsWith('server ') ? system.nats(line, {home}) : system.app(line, {home})

/**
 * Command lines and their reports, and the report of --dry-run if it differs in more than the first
 * word.
 */
const DELETIONS: [line: string, report: string, preview?: string][] = [
  ['stream rmm ORDERS 1', 'Deleted message 1 of Stream ORDERS'],
  ['stream purge ORDERS --subject orders.a', 'Purged 2 messages from ORDERS'],
  ['stream purge ORDERS --subject orders.b --seq 6', 'Purged 2 messages from ORDERS'],
  ['stream rmm ORDERS 7', 'Deleted message 7 of Stream ORDERS'],
  ['stream purge ORDERS --seq 9', 'Purged 2 messages from ORDERS'],
  ['stream purge ORDERS --keep 1', 'Purged 2 messages from ORDERS'],
  ['consumer rm ORDERS WORKER', 'Deleted Consumer ORDERS > WORKER'],
  [
    'consumer rm ORDERS "C?"',
    'Deleted Consumer ORDERS > C2',
    'delete 2 consumers of Stream ORDERS',
  ],
  ['dead-letters drop --all', 'Deleted 1 dead letter'],
  ['stream rm EVENTS', 'Deleted Stream EVENTS with 2 messages ('],
  ['stream purge "TEST_*"', 'Purged 3 messages from TEST_1', 'purge 3 messages from 2 streams'],
  [
    'stream rm "TEST_*"',
    'Deleted Stream TEST_2 with 0 messages (',
    'delete 2 streams with 0 messages (',
  ],
  ['kv edit SHORT --history 1', 'deletes 2 messages'],
  ['kv del CONFIG a', 'Deleted key CONFIG > a'],
  ['kv purge CONFIG b', 'Purged key CONFIG > b and its history'],
  ['kv purge CONFIG "c.*"', 'Purged 1 revision of keys that match c.*'],
  ['kv compact CONFIG', 'Removed 2 messages of 1 deleted key'],
  ['kv compact CONFIG --older-than 0s', 'Removed 3 messages of 3 deleted keys'],
  ['kv del CONFIG', 'Deleted bucket CONFIG with 1 message ('],
  ['object edit REPORTS --ttl 1m', 'deletes older messages, at most 2'],
  ['object del FILES large', 'Removed FILES > large'],
  ['object del FILES --markers', 'Removed 1 marker of bucket FILES'],
  ['object del FILES', 'Deleted bucket FILES with 0 messages ('],
  ['context rm old', 'Removed the context "old"'],
  ['plugins rm greet', 'Plugin greet was removed', 'unregister the plugin greet'],
  ['auth user rm ann APP', 'Removed user ann of account APP'],
  [
    'auth account exports rm "prices.>" APP',
    'Removing Stream Export for subject "prices.>"',
    'remove the export of stream "prices.>" from account APP',
  ],
  [
    'auth account imports rm "prices.>" BUYER',
    'Removing Stream Import for subject "prices.>"',
    'remove the import of stream "prices.>" from account BUYER',
  ],
  ['auth account mappings rm APP old', 'Deleted mapping {old}'],
  ['auth account keys rm APP --key reader', 'key "A', 'remove the role reader of account APP'],
  ['auth operator keys rm ACME', 'Signing key removed: O', 'remove the signing key O'],
  ['auth account rm BUYER', 'Removed account BUYER of operator ACME with 0 users'],
  ['auth operator rm ACME', 'Removed operator ACME with '],
]

/** Other tests run these commands without --dry-run, on clusters that they may damage. */
const ONLY_PREVIEWED: [line: string, preview: string][] = [
  ['stream cluster peer-remove ORDERS N3', 'Would remove peer "N3" from Stream ORDERS'],
  ['server cluster peer-remove N3', 'Would remove server N3 from the JetStream cluster'],
  ['server account purge APP', 'Would delete all data of account APP: 4 streams, '],
]

/** Commands that have their tests in other files. */
const TESTED_ELSEWHERE = [
  'apply',
  'bench js consume',
  'bench js fetch',
  'bench run',
  'consumer edit',
  'consumer reset',
  'dead-letters replay',
  'kv import',
  'stream edit',
]

beforeAll(() => createDeletable(system.app, {home}))

// The numbers of the second run show that the first one changed nothing.
test.each(DELETIONS)(
  '%s reports "%s", and --dry-run the same before',
  async (line, report, preview) => {
    const planned = await run(`${line} --dry-run`)
    expect(planned).toMatchObject({code: 10, stderr: '', stdout: expect.stringMatching(/^Would /m)})
    expect(planned.stdout).toContain(preview ?? report.slice(report.indexOf(' ')))
    const {stdout, stderr, code} = await run(
      line.includes(' mappings rm ') ? line : `${line} --force`,
    )
    expect(stdout + stderr).toContain(report)
    expect(code).toBe(0)
  },
)

test('--dry-run of the commands for servers changes nothing', async () => {
  const state = async () => {
    const {cluster, state} = await system.app.json('stream info ORDERS')
    const replicas = cluster.replicas.map(({name}: {name: string}) => name)
    return {servers: [cluster.leader, ...replicas].sort(), messages: state.messages}
  }

  const before = await state()
  expect(before).toEqual({servers: ['N1', 'N2', 'N3'], messages: 1})
  for (const [line, preview] of ONLY_PREVIEWED) {
    const {stdout, code} = await run(`${line} --dry-run`)
    expect({line, stdout, code}).toEqual({line, stdout: expect.stringContaining(preview), code: 10})
  }

  expect(await state()).toEqual(before)
})

test('this file covers every command that deletes something and has --dry-run', () => {
  const deleting = commands
    .filter(({impact, flags}) => impact === 'deletes' && 'dry-run' in flags)
    .map((command) => typed(command))
  const tested = [...DELETIONS, ...ONLY_PREVIEWED].map(([line]) => line)
  expect(deleting.filter((name) => !tested.some((line) => line.startsWith(`${name} `)))).toEqual(
    TESTED_ELSEWHERE,
  )
})
