import {readFileSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from './support/lifetime.ts'
import {readCodeBlocks, typeInto} from './support/pages/code-blocks.ts'
import {findMissingLines, readExamples} from './support/pages/shown-output.ts'
import {ROOT} from './support/program/build.ts'
import {nats} from './support/run/cli.ts'
import {startServer} from './support/servers/server.ts'
import {installedServer} from './support/servers/versions.ts'

test('the recipes of docs/guides/cookbook.md work in their order', async () => {
  const [prod, other] = await Promise.all([
    startServer({jetstream: true}),
    startServer({jetstream: true}),
  ])
  const home = temporaryFolder()
  await nats(['context', 'add', 'prod', '--server', prod.url], {home})
  await nats(['context', 'add', 'new', '--server', other.url], {home})

  await prod.nats.each([
    'stream add ORDERS --subjects orders.> --max-age 7d --max-msgs 500 --defaults',
    'pub orders.new hello --count 3 --jetstream -q',
    'consumer add ORDERS BILLING --pull --defaults --max-deliver 1',
    'stream add TEST_1 --subjects test --defaults',
    'kv add CONFIG',
    'kv put CONFIG theme dark',
  ])

  const page = readFileSync(join(ROOT, 'docs', 'guides', 'cookbook.md'), 'utf8')
  const [, settings] = /`settings\.yaml`.*?```yaml\n(.*?)```/s.exec(page)!
  writeFileSync(join(home, 'settings.yaml'), settings!)
  const recipes = readCodeBlocks(page).flat()

  // Reject the messages, as soon as the stream for dead letters exists.
  const fail = `nats consumer next ORDERS BILLING --count 3 --nak --context prod
    nats consumer next ORDERS BILLING --timeout 300ms --context prod; nats stream cat DEAD_LETTERS --follow --limit 3 --context prod`
  const copied = `until nats stream info SALES --json --context prod | grep -q '"messages": 6'; do sleep 0.1; done`
  const lines = recipes.flatMap((line) => {
    if (line.includes('dead-letters setup')) return [line, fail]
    return line.includes('stream copy ORDERS SALES') ? [line, copied] : [line]
  })

  const output = await typeInto(lines, {
    home,
    cwd: home,
    env: {
      NATS_SERVER_BIN: (await installedServer('newest'))!,
      PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
    },
  })

  const messages = async (server: typeof prod, stream: string) =>
    (await server.nats.json(`stream info ${stream}`)).state.messages

  // Three copied, and three replayed twice.
  expect(await messages(other, 'ORDERS')).toBe(9)
  expect(await messages(other, 'COPY')).toBe(3)
  // Six copied, and three recovered from the backup.
  expect(await messages(prod, 'SALES')).toBe(9)
  const configOf = async (server: typeof prod, stream: string) =>
    (await server.nats.json(`stream info ${stream}`)).config
  // The restored and the renamed stream have the settings of the original.
  const original = await configOf(other, 'ORDERS')
  expect(original).toMatchObject({max_age: 7 * 86_400e9, max_msgs: 500})
  expect(await configOf(prod, 'SALES')).toEqual({...original, name: 'SALES'})
  expect((await prod.nats('stream cat SALES --raw')).stdout).toBe('hello\n'.repeat(9))
  expect(await messages(prod, 'SALES_COPY')).toBe(6)
  expect((await other.nats('kv get CONFIG theme --raw')).stdout).toBe('dark')
  expect((await prod.nats('kv get SETTINGS password --raw')).stdout).toBe('secret')
  expect(output).toContain('tests use nats://')
  expect(output).toContain('Deleted Stream TEST_1 with 0 messages (0 B)')

  const shown = readExamples(page).flatMap((example) => example.shown)
  expect(findMissingLines(shown, output)).toEqual([])
})
