import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {readCodeBlocks, typeInto} from '#support/pages/code-blocks.ts'
import {findMissingLines, readExamples} from '#support/pages/shown-output.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

test('the recipes of docs/guides/cookbook.md work in their order', async () => {
  const [prod, other] = await Promise.all([
    startServer({jetstream: true}),
    startServer({jetstream: true}),
  ])
  const home = temporaryFolder()
  await nats(['context', 'add', 'prod', '--server', prod.url], {home})
  await nats(['context', 'add', 'new', '--server', other.url], {home})

  const addOrders = 'stream add ORDERS --subjects orders.> --max-age 7d --max-msgs 500 --defaults'
  await other.nats(addOrders)
  await prod.nats.each([
    addOrders,
    'pub orders.new hello --count 3 --jetstream -q',
    'consumer add ORDERS BILLING --pull --defaults --max-deliver 1',
    'stream add TEST_1 --subjects test --defaults',
    'kv add CONFIG',
    'kv put CONFIG theme dark',
  ])

  const page = readFileSync(join(ROOT, 'docs', 'guides', 'cookbook.md'), 'utf8')
  // add-a-source.slow.test.ts follows that recipe.
  const recipes = readCodeBlocks(page.replace(/^## Add a source.*?(?=^## )/ms, '')).flat()

  const copied = `until nats stream info SALES --json --context prod | grep -q '"messages": 4'; do sleep 0.1; done`
  // Another client publishes during the renaming.
  const publish = 'nats pub orders.new hello --jetstream --context prod'
  const lines = recipes.flatMap((line) =>
    line.includes('stream edit ORDERS --subjects') ? [publish, line, copied] : [line],
  )

  const output = await typeInto(lines, {home, cwd: home})

  const messages = async (server: typeof prod, stream: string) =>
    (await server.nats.json(`stream info ${stream}`)).state.messages

  // Three messages, replayed twice.
  expect(await messages(other, 'ORDERS')).toBe(6)
  expect(await messages(other, 'COPY')).toBe(3)
  const configOf = async (server: typeof prod, stream: string) =>
    (await server.nats.json(`stream info ${stream}`)).config
  // The renamed stream has the settings of the original.
  const original = await configOf(other, 'ORDERS')
  expect(original).toMatchObject({max_age: 7 * 86_400e9, max_msgs: 500})
  expect(await configOf(prod, 'SALES')).toEqual({...original, name: 'SALES'})
  expect((await prod.nats('stream cat SALES --raw')).stdout).toBe('hello\n'.repeat(4))
  expect((await other.nats('kv get CONFIG theme --raw')).stdout).toBe('dark')
  expect(output).not.toMatch(/taken literally|matches no subject|read as nanoseconds/)
  expect(output).toContain('Deleted Stream TEST_1 with 0 messages (0 B)')

  const shown = readExamples(page).flatMap((example) => example.shown)
  expect(findMissingLines(shown, output)).toEqual([])
})

test('the commands of docs/guides/backups.md copy and recover messages', async () => {
  const server = await startServer({jetstream: true})
  await server.nats.each([
    'stream add ORDERS --subjects orders.> --defaults',
    'pub orders.eu.new 4711 --count 3 --jetstream -q',
  ])

  const page = readFileSync(join(ROOT, 'docs', 'guides', 'backups.md'), 'utf8')
  const remove = 'nats stream rm ORDERS --force'
  const lines = readCodeBlocks(page)
    .flat()
    // The hashes of the example belong to another secret.
    .filter((line) => !line.includes('backup lookup'))
    .flatMap((line) => {
      // The test cannot answer the confirmation prompt.
      if (line === 'nats stream rm ORDERS') return [remove]
      if (line.includes('restore account')) {
        return ['nats backup account backups/2026-12-01 --force', remove, line]
      }
      return [line]
    })
  await typeInto(lines, {cwd: temporaryFolder()}, server.nats)

  // Three restored, and three recovered.
  expect((await server.nats.json('stream info ORDERS')).state.messages).toBe(6)
  expect((await server.nats.json('stream info ORDERS_COPY')).state.messages).toBe(3)
})

test.each(['newest', '2.9'] as const)(
  'the set-up and the clean-up of docs/guides/scripts.md can be repeated on server %s',
  async (version) => {
    const {nats} = await startServer({jetstream: true, version})
    const page = readFileSync(join(ROOT, 'docs', 'guides', 'scripts.md'), 'utf8')
    const [setUp, cleanUp] = readExamples(page.slice(page.indexOf('## Set up and clean up'))).map(
      ({commands}) => ['set -e', ...commands].join('\n'),
    )
    const changed = setUp!.replace('7d', '30d').replace('--max-deliver 5', '--max-deliver 9')

    for (const script of [setUp!, setUp!, changed]) {
      expect(await nats.shell(script)).toMatchObject({code: 0})
    }
    expect((await nats.json('stream info EVENTS')).config.max_age).toBe(30 * 86_400e9)
    expect((await nats.json('consumer info EVENTS AUDIT')).config.max_deliver).toBe(9)

    for (const script of [cleanUp!, cleanUp!]) {
      expect(await nats.shell(script)).toMatchObject({code: 0})
    }
    expect((await nats('stream ls --names')).stdout).toBe('')
  },
)

test('the commands of docs/guides/scripts.md print what it shows', async () => {
  const server = await startServer({jetstream: true})
  const page = readFileSync(join(ROOT, 'docs', 'guides', 'scripts.md'), 'utf8')
  const env = {
    NATS_SERVER_BIN: installedServer('newest'),
  }

  // The first block opens a shell.
  const output = await typeInto(readCodeBlocks(page).slice(1).flat(), {env}, server.nats)
  const shown = readExamples(page).flatMap((example) => example.shown)
  expect(findMissingLines(shown, output)).toEqual([])
  expect(output).toContain('tests use nats://')
})
