// levels.test.ts has the table of outcomes. These tests start real parents of each kind.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const home = temporaryFolder()
const urls = {east: '', west: ''}
for (const name of ['east', 'west'] as const) {
  const config = `authorization {user: ${name}, password: of-${name}}`
  const {url} = await startServer({jetstream: true, config})
  urls[name] = url
  await nats(`context add ${name} -s ${url} --user ${name} --password of-${name}`, {home})
}
await nats.each(
  [
    'stream add JOBS --subjects jobs --defaults --context east',
    'consumer add JOBS W --pull --defaults --context east',
    'context copy east locked --read-only',
  ],
  {home},
)

const WHO = `request '$SYS.REQ.USER.INFO' x --raw`
const listUsers = (text: string) => text.match(/(?<="user":")\w+/g)

/** Runs `script` in a folder with the program `nats-job`. Returns what that program has printed. */
async function runJob(script: string, job: string): Promise<string> {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'nats-job'), `#!/bin/sh\n(${job}) >out 2>&1\ntrue`, {mode: 0o755})
  return (await nats.shell(`PATH=$PWD:$PATH; (${script}) >&2; cat out`, {home, cwd})).stdout
}

describe.each([
  ['plugin', 'nats --context east job'],
  [
    'worker',
    'nats pub jobs x -J --context east; nats consumer next JOBS W --context east --command nats-job',
  ],
  ['pipe', "echo '!nats-job | cat' | nats shell --context east"],
])('a %s', (_, script) => {
  test('keeps the connection of its parent, unless it names a context', async () => {
    const job = `nats ${WHO}; nats ${WHO} --context west; NATS_CONTEXT=west nats ${WHO}`
    expect(listUsers(await runJob(script, job))).toEqual(['east', 'west', 'west'])
  })

  test('is refused if its own NATS_URL disagrees with that context', async () => {
    const job = `NATS_URL=other.invalid nats ${WHO} --context west; echo $?`
    expect(await runJob(script, job)).toMatch(/NATS_URL disagree.*\n2\n$/s)
  })
})

test('a plugin does not write through a read-only context with --no-context', async () => {
  const printed = await runJob('nats --context locked job', 'nats pub a b --no-context')
  expect(printed).toContain('context "locked" is read-only')
})

describe('a line of a shell with --server and a login', () => {
  const shell = (stdin: string) =>
    nats(`shell -s ${urls.east} --user east --password of-east`, {home, stdin})

  test('uses only the context that it names, for that line', async () => {
    const {stdout} = await shell(`${WHO} --context west\n${WHO}`)
    expect(listUsers(stdout)).toEqual(['west', 'east'])
  })

  test('does so in a process of its own, too', async () => {
    const line = 'bench pub load --msgs 1 --json'
    const {stdout, code} = await shell(`${line} --context west\n${line}`)
    expect(stdout).toMatch(
      new RegExp(`${new URL(urls.west).host}.*${new URL(urls.east).host}`, 's'),
    )
    expect(code).toBe(0)
  })
})

test('inside server exec, `use` keeps the temporary server, and says so', async () => {
  const script = `printf '%s\\n' 'use east' 'context explain' | nats server exec -- nats shell`
  const env = {NATS_SERVER_BIN: installedServer('newest')}
  const {stdout, stderr} = await nats.shell(script, {home, env})
  expect(stderr).toContain('inside server exec, NATS_URL takes precedence over context "east"')
  expect(stdout).toMatch(/Server: .*\(NATS_URL\)/)
})

test.each([
  ['stream view', /\[east\] Select a Stream/],
  ['stream add', /\[east\] Stream Name/],
])('the prompt of `%s` begins with the context', async (line, prompt) => {
  const running = nats.inTerminal(`${line} --context east`, {home})
  await expect.poll(() => running.stdout()).toMatch(prompt)
})
