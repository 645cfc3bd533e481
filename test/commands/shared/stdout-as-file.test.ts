// In a pipe, /dev/stdout gets the data and no status line, like `-`.
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {testWithDevice} from '#support/linux.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const {nats} = await startServer({jetstream: true})
const {options, run} = place()
await run('auth init O', 'auth account exports add a a APP --activation')
await nats.each(['object add FILES', 'kv add K', 'kv put K a b'])
await nats('object put FILES --name f', {stdin: 'content'})

/** Keys, tokens and times differ between two runs. */
const toShape = (text: string) => text.replace(/[\w-]{20,}/g, 'LONG').replace(/\d+/g, '0')

testWithDevice.each([
  'object get FILES f --output @',
  'kv export K --output @',
  'export --output @',
  'stream add S --subjects s --defaults --output @',
  'consumer add KV_K C --pull --defaults --output @',
  'stream report --dot @',
  'auth operator backup O @',
  'auth init O --output @',
  'auth user credential @ app APP',
  'auth user edit app APP --credential @',
  'auth nkey gen user --output @',
  'auth account exports activation a APP --target-account SYSTEM --output @',
])('%s', async (line) => {
  const [dash, named] = [
    await nats.shell(`set -o pipefail; nats ${line.replace('@', '-')} | cat`, options),
    await nats.shell(`set -o pipefail; nats ${line.replace('@', '/dev/stdout')} | cat`, options),
  ]
  expect([dash.code, named.code], dash.stderr + named.stderr).toEqual([0, 0])
  expect(toShape(named.stdout)).toBe(toShape(dash.stdout))
  expect(named.stderr).not.toContain('Replaced')
})

testWithDevice(
  'a benchmark report goes to /dev/stdout, which two reports cannot share',
  async () => {
    const {stdout} = await nats.shell('nats bench pub a --msgs 5 --html /dev/stdout | cat')
    expect(stdout).toMatch(/^<!DOCTYPE html>/)
    await nats.fails('bench pub a --csv - --html /dev/stdout', 2, 'write to the same file')
    await nats.fails('bench pub a --json --html /dev/stdout', 2, 'would both write to stdout')
  },
)

testWithDevice('a key can be written to another device', async () => {
  const result = await nats('auth nkey gen user --output /dev/null')
  expect(result).toMatchObject({code: 0, stdout: '', stderr: ''})
})

testWithDevice('object get takes --continue and --json with that name', async () => {
  const {stdout, code} = await nats('object get FILES f --output /dev/stdout --continue --json')
  expect(code).toBe(0)
  expect(JSON.parse(stdout.replace(/^content/, ''))).toMatchObject({size: 7, file: '/dev/stdout'})
})

testWithDevice(
  'an audit archive goes to a redirected /dev/stdout, and its report into a pipe',
  async () => {
    const {url} = await startServer({config: ACCOUNTS})
    const options = {cwd: temporaryFolder(), env: {NATS_URL: url.replace('://', '://sys:p@')}}
    const gather = 'nats audit gather --no-server-profiles --output /dev/stdout > a.zip'
    expect((await nats.shell(gather, options)).stderr).toContain('Archive created at')
    const {stdout} = await nats.shell('nats audit analyze a.zip --save /dev/stdout | cat', options)
    expect(JSON.parse(stdout)).toHaveProperty('outcomes')
  },
)

test('auth init ends after it has written the configuration to a pipe', async () => {
  const line =
    'mkfifo pipe; cat pipe > saved & nats auth init O --force --output pipe; wait; cat saved'
  const {stdout, code} = await nats.shell(line, {cwd: temporaryFolder()})
  expect([code, stdout]).toEqual([0, expect.stringContaining('resolver')])
})
