// A command in a hint must not act on the selected context instead of the server that has failed.
import {expect, test} from 'vitest'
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
