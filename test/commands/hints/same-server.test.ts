// A command in a hint must not act on the selected context instead of the server that has failed.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const {url} = await startServer({
  jetstream: true,
  config: 'authorization {user: u, password: secret}',
})
const login = url.replace('://', '://u:secret@')
const home = temporaryFolder()
const options = {home, cwd: home}
await nats.each(
  [
    `context add standby --server ${login} --select`,
    `context add stage --server ${login}`,
    `context add =other --server ${login}`,
    "kv add PLAIN --description 'nats stream ls'",
    'kv add MARKED --history 5 --marker-ttl 1h',
    'stream add ORDERS --subjects orders --defaults',
    'pub orders old --jetstream',
    'backup stream ORDERS saved',
    'stream rm ORDERS --force',
    'stream add ORDERS --subjects orders --defaults',
  ],
  options,
)
const restore = (flags: string) => nats(`backup restore stream saved ${flags}`, options)

test.each([
  ['--context standby', '--context standby'],
  [`--server ${login}`, `--server '${url.replace('://', '://u:***@')}'`],
])('the hint after %s names its flags', async (flags, shown) => {
  const {stderr} = await restore(flags)
  expect(stderr).toContain('nats stream rm ORDERS')
  expect(stderr).toContain(`to reach the same server, add ${shown}`)
  expect(stderr).not.toContain('secret')
})

test.each([
  ['without such flags', 'backup restore stream saved'],
  ['without a connection', `stream ls --server ${NOWHERE}`],
  ['without a command', 'kv add B --history 100 --context standby'],
])('a hint %s stays as it is', async (_, line) => {
  const {stderr, code} = await nats(line, options)
  expect(code).not.toBe(0)
  expect(stderr).not.toContain('same server')
})

describe.each([
  ['an error', 'kv put PLAIN key value --ttl 1h', 'nats kv edit PLAIN'],
  ['a warning', 'kv put MARKED key value --ttl 5m', 'nats kv edit MARKED'],
])('%s that suggests a command', (_, line, suggested) => {
  test.each([
    ['--context stage', undefined, '--context stage'],
    ['', 'stage', '--context stage'],
    ['--context stage', 'standby', '--context stage'],
    ['', '=other', "--context '=other'"],
    ['', 'standby', undefined],
    ['', undefined, undefined],
  ])('after "%s" with NATS_CONTEXT=%s names %s', async (flags, NATS_CONTEXT, shown) => {
    const {stderr} = await nats(`${line} ${flags}`, {...options, env: {NATS_CONTEXT}})
    expect(stderr).toContain(suggested)
    expect(/to reach the same server, add (.*)/.exec(stderr)?.[1]).toBe(shown)
  })
})

test('--no-context ignores the variable', async () => {
  const line = `kv put PLAIN key value --ttl 1h --no-context --server ${login}`
  const {stderr} = await nats(line, {...options, env: {NATS_CONTEXT: 'stage'}})
  expect(stderr).toContain('to reach the same server, add --no-context --server')
})

test('findings name the context of the variable', async () => {
  await nats('stream add JOBS --subjects jobs --retention interest --defaults', options)
  const {stdout} = await nats('lint JOBS --json', {...options, env: {NATS_CONTEXT: 'stage'}})
  expect(stdout).toContain('nats --context stage ')
})

test('--trace shows a response as it is', async () => {
  const {stderr} = await nats('kv info PLAIN --trace --context stage', options)
  expect(stderr).toContain('nats stream ls')
  expect(stderr).not.toContain('same server')
})

test.each(['apply --dry-run', 'diff'])('the plan of %s names the flags', async (command) => {
  await nats.each(
    ['stream add A --subjects a --defaults', 'stream add B --subjects b --defaults'],
    options,
  )
  const file = 'streams: [{name: A, subjects: [b]}, {name: B, subjects: [a]}]'
  writeFileSync(join(home, 'exchange.yaml'), file)
  const {stdout} = await nats(`${command} -f exchange.yaml --context stage`, options)
  expect(stdout).toMatch(/nats stream edit .*\n +to reach the same server, add --context stage/)
})
