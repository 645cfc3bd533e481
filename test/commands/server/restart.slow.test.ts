import {chmodSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'

const binary = installedServer('newest')
const WAIT = {timeout: 30_000}

type Server = {name: string; url: string; http_url: string; pid: number}

/** Starts `server run`, with its temporary files in `folder`. */
async function run(flags: string, program = binary) {
  const folder = temporaryFolder()
  const command = nats.start(`server run --port 0 --json ${flags}`, {
    env: {NATS_SERVER_BIN: program, TMPDIR: folder},
  })
  await command.waitFor('stdout', /\n/)
  const {servers} = JSON.parse(command.stdout()) as {servers: [Server, ...Server[]]}

  const listRestarts = () =>
    [...command.stderr().matchAll(/restarted: process ID (\d+)/g)].map(([, pid]) => Number(pid))
  const waitForRestart = async (count = 1) => {
    await expect.poll(listRestarts, WAIT).toHaveLength(count)
    return listRestarts()[count - 1]!
  }
  return {command, folder, servers, waitForRestart}
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

/** A program that starts nats-server, until `replace` gives it other lines. */
function createWrapper() {
  const path = join(temporaryFolder(), 'nats-server')
  const replace = (lines: string) => writeFileSync(path, `#!/bin/sh\n${lines}\n`)
  replace(`exec "${binary}" "$@"`)
  chmodSync(path, 0o755)
  return {path, replace}
}

describe('server run', () => {
  test('restarts a killed member of a cluster, and ends when one is shut down', async () => {
    const {command, folder, servers, waitForRestart} = await run('--cluster 3')
    const [first] = servers
    process.kill(first.pid, 'SIGKILL')
    const pid = await waitForRestart()
    expect(command.stderr()).toContain('local-1 was killed by SIGKILL; restarting it in 2s')

    const readState = async () => (await fetch(`${first.http_url}/varz`)).json()
    await expect
      .poll(readState, WAIT)
      .toMatchObject({port: Number(new URL(first.url).port), remotes: 2})

    process.kill(pid, 'SIGTERM')
    const {stdout, stderr, code} = await command.done
    expect({code, lines: stdout.trim().split('\n').length}).toEqual({code: 1, lines: 1})
    expect(stderr).toContain('nats: error: local-1 ended with exit code')
    expect(servers.filter(({pid}) => isAlive(pid))).toEqual([])
    expect(readdirSync(folder)).toEqual([])
  })

  test('with --restart-delay, restarts a server however and however often it ends', async () => {
    const {command, servers, waitForRestart} = await run('--jetstream --restart-delay 0s')
    const env = {NATS_URL: servers[0].url}
    await nats.each(['kv add KEPT', 'kv put KEPT key value'], {env})

    let {pid} = servers[0]
    const signals = ['SIGKILL', 'SIGKILL', 'SIGKILL', 'SIGKILL', 'SIGTERM'] as const
    for (const [i, signal] of signals.entries()) {
      process.kill(pid, signal)
      pid = await waitForRestart(i + 1)
    }
    expect((await nats('kv get KEPT key --raw', {env})).stdout.trim()).toBe('value')

    command.kill('SIGINT')
    expect((await command.done).code).toBe(0)
    expect(isAlive(pid)).toBe(false)
  })

  test.each(['SIGINT', 'SIGKILL'] as const)(
    'leaves nothing after %s during the delay',
    async (signal) => {
      const {command, folder, servers} = await run('--jetstream --restart-delay 1h')
      process.kill(servers[0].pid, 'SIGKILL')
      await command.waitFor('stderr', /restarting it/)
      command.kill(signal)

      expect((await command.done).code).toBe(signal === 'SIGINT' ? 0 : null)
      await expect.poll(() => readdirSync(folder), WAIT).toEqual([])
    },
  )

  test('leaves nothing after Ctrl+C during a restart', async () => {
    const wrapper = createWrapper()
    const {command, folder, servers} = await run('--restart-delay 0s', wrapper.path)
    const pidFile = `${wrapper.path}.pid`
    wrapper.replace(`echo $$ > "${pidFile}"; exec sleep 60`)
    process.kill(servers[0].pid, 'SIGKILL')
    await expect.poll(() => readFileSync(pidFile, 'utf8'), WAIT).toMatch(/\n/)
    command.kill('SIGINT')

    expect((await command.done).code).toBe(0)
    expect(isAlive(Number(readFileSync(pidFile, 'utf8')))).toBe(false)
    expect(readdirSync(folder)).toEqual([])
  })

  test('gives up a server that cannot start', async () => {
    const wrapper = createWrapper()
    const {command, folder, servers} = await run('--restart-delay 0s', wrapper.path)
    wrapper.replace('echo "[FTL] disk is full"; exit 1')
    process.kill(servers[0].pid, 'SIGKILL')

    const {stderr, code} = await command.done
    expect(code).toBe(1)
    expect(stderr).toMatch(
      /error: local did not start: .*disk is full; giving up after 3 failed starts\n$/,
    )
    expect(readdirSync(folder)).toEqual([])
  })

  test('gives up a server that crashes after each start', async () => {
    const {command, servers, waitForRestart} = await run('--restart-delay 0s')
    // Go exits with 2 after this signal, as after a panic.
    process.kill(servers[0].pid, 'SIGABRT')
    for (const count of [1, 2, 3]) process.kill(await waitForRestart(count), 'SIGABRT')

    const {stderr, code} = await command.done
    expect(code).toBe(1)
    expect(stderr).toContain('error: local ended with exit code 2; giving up')
  })
})

describe('server exec', () => {
  const env = {NATS_SERVER_BIN: binary}
  const exec = (flags: string[], script: string) => [
    'server',
    'exec',
    ...flags,
    '--',
    'sh',
    '-c',
    script,
  ]

  test('prints the process IDs of a cluster, and gives them to the command', async () => {
    const script = 'echo $NATS_SERVER_PIDS; echo $(cat "$NATS_SERVER_PID_DIR"/local-?.pid)'
    const {stdout, stderr} = await nats(exec(['--cluster', '2'], script), {env})
    const pids = [...stderr.matchAll(/local-\d: process ID (\d+), nats:/g)].map(([, pid]) => pid)
    expect(pids).toHaveLength(2)
    expect(stdout).toBe(`${pids.join(' ')}\n`.repeat(2))
  })

  test('restarts a killed server, and updates its file', async () => {
    const script = 'kill -9 $NATS_SERVER_PIDS; read line; cat "$NATS_SERVER_PID_DIR/local.pid"'
    const command = nats.start(exec([], script), {env, stdin: ''})
    await command.waitFor('stderr', /restarted: process ID \d+\n/)
    command.end()

    const {stdout, stderr, code} = await command.done
    expect(code).toBe(0)
    expect(stderr).toContain(`local restarted: process ID ${stdout}`)
    expect(isAlive(Number(stdout))).toBe(false)
  })

  test.each([
    ['TERM', []],
    ['KILL', ['--no-restart']],
  ])('leaves a server down after SIG%s %j', async (signal, flags) => {
    const script = `kill -${signal} $NATS_SERVER_PIDS; read line; ls "$NATS_SERVER_PID_DIR"`
    const command = nats.start(exec(flags, script), {env, stdin: ''})
    await command.waitFor('stderr', /local (was killed by SIGKILL|ended with exit code \d)\n/)
    command.end()
    expect(await command.done).toMatchObject({stdout: '', code: 0})
  })

  test('refuses --no-restart with --restart-delay', async () => {
    await nats.fails(exec(['--no-restart', '--restart-delay', '1s'], 'true'), 2, 'contradict', {
      env,
    })
  })
})
