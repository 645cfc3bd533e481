import {randomUUID} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'
import {ADD, expectAnyLogin, expectBothAccounts, runInside} from './inside-exec.ts'

const env = {NATS_SERVER_BIN: installedServer('newest')}

const exec = (...command: string[]) => ['server', 'exec', '--', ...command]
const NATS = `"${process.execPath}" "${process.cwd()}/bin/nats.js"`

test('runs the command with a temporary server, stdin and stdout', async () => {
  const script = `${NATS} account info | grep local && cat && echo $NATS_URL && echo to stderr >&2`
  const {stdout, stderr, code} = await nats(exec('sh', '-c', script), {env, stdin: 'from stdin\n'})
  expect(stdout).toMatch(/^.*\nfrom stdin\nnats:\/\/127\.0\.0\.1:\d+\n$/s)
  expect(stderr).toBe('to stderr\n')
  expect(code).toBe(0)
})

test('passes arguments unchanged', async () => {
  const {stdout, code} = await nats(
    exec('printf', '%s|', '--json', '-j', '--', '', 'a b', '--help'),
    {env},
  )
  expect(stdout).toBe('--json|-j|--||a b|--help|')
  expect(code).toBe(0)
})

test('returns the exit code of the command', async () => {
  const scripts = ['exit 3', 'kill -TERM $$', 'kill -KILL $$']
  const runs = await Promise.all(scripts.map((script) => nats(exec('sh', '-c', script), {env})))
  expect(runs.map(({stderr, code}) => [stderr, code])).toEqual([
    ['', 3],
    ['', 143],
    ['', 137],
  ])
})

test.each([
  ['no-such-command', 'no-such-command: no such command', 127],
  ['/dev/null', '/dev/null: not permitted to run it', 126],
])('reports that %s cannot be run', async (command, message, exitCode) => {
  const {stdout, stderr, code} = await nats(exec(command), {env})
  expect(stdout).toBe('')
  expect(stderr).toBe(`nats: error: ${message}\n`)
  expect(code).toBe(exitCode)
})

test('passes signals to the command, and waits for it', async () => {
  const outcome = async (signal: 'SIGINT' | 'SIGTERM' | 'SIGHUP') => {
    // The command needs its server for more than a second after the signal.
    const trap = `trap 'sleep 1.2; ${NATS} rtt >/dev/null && echo done; exit 7' ${signal.slice(3)}`
    const running = nats.start(
      exec('bash', '-c', `${trap}; echo ready; while :; do sleep 0.05; done`),
      {env},
    )
    await running.waitFor('stdout', /ready/)
    running.kill(signal)

    const {stdout, stderr, code} = await running.done
    return {signal, stdout, stderr, code}
  }

  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  const expected = signals.map((signal) => ({signal, stdout: 'ready\ndone\n', stderr: '', code: 7}))
  expect(await Promise.all(signals.map(outcome))).toEqual(expected)
})

test('Ctrl+C in a terminal reaches the command once', async () => {
  // nats passes on signals in order, so a second SIGINT would arrive before this SIGTERM.
  const count = `
    let count = 0
    process.on('SIGINT', () => {
      count++
      process.kill(process.ppid, 'SIGTERM')
    })
    process.on('SIGTERM', () => process.exit(count))
    console.log('ready')
    setInterval(() => {}, 1000)
  `
  const terminal = nats.inTerminal(exec(process.execPath, '-e', count), {env})
  await terminal.waitFor('stdout', /ready/)
  terminal.write('\u0003')
  expect((await terminal.done).code).toBe(1)
})

test('the server stops when the program is killed', async () => {
  const running = nats.start(exec('sh', '-c', 'echo $NATS_URL; exec sleep 60'), {env})
  await running.waitFor('stdout', /\n/)
  const url = running.stdout().trim()
  expect((await nats(['pub', 'probe', '', '-q', '-s', url])).code).toBe(0)
  running.kill('SIGKILL')
  await expect
    .poll(() => nats(['pub', 'probe', '', '-q', '-s', url]))
    .toMatchObject({code: 5, stderr: expect.stringContaining('connection refused')})
})

test('reports a server that ends before the command', async () => {
  const script = `
    kill -KILL $NATS_SERVER_PIDS
    read line; exit 4
  `

  const running = nats.start(['server', 'exec', '--name', 'lab', '--', 'sh', '-c', script], {
    env,
    stdin: '',
  })
  await running.waitFor(
    'stderr',
    /^\d\d:\d\d:\d\d lab was killed by SIGKILL; restarting it in 2s\n/,
  )
  running.end()
  expect((await running.done).code).toBe(4)
})

test('requires a command', async () => {
  const {stderr, code} = await nats('server exec', {env, stdin: 'not this'})
  expect(stderr).toContain("error: required argument 'command' not provided")
  expect(code).toBe(2)
})

describe('inside', () => {
  test('streams and the system account are available', () => expectBothAccounts([]))

  test('each command uses the account that it is about', async () => {
    const {stdout, code} = await runInside([
      'nats server check server --name local',
      'nats top --json --max-refresh 1 >/dev/null',
      'nats account report connections --json',
      `nats request -s "$NATS_SYSTEM_URL" '$SYS.REQ.SERVER.PING' '' >/dev/null`,
    ])
    expect(code).toBe(0)
    expect(stdout).toContain('"$G"')
    expect(stdout).not.toContain('"$SYS"')
  })

  test('variables for other servers are removed, also for --apply', async () => {
    const names = 'USER PASSWORD TOKEN CREDS NKEY JWT SEED CERT KEY CA SOCKS_PROXY CONTEXT'.split(
      ' ',
    )
    const variables = Object.fromEntries(names.map((name) => [`NATS_${name}`, 'outside']))
    const kept = JSON.stringify({
      named: 'outside',
      saved: {name: 'outside', context: {tls_first: true}},
    })
    const file = join(temporaryFolder(), 'nats.yaml')
    writeFileSync(file, 'streams: [{name: S}]')

    const {stdout, code} = await runInside(['nats stream ls --names', 'env'], ['--apply', file], {
      ...variables,
      NATS_SHELL_CONTEXT: kept,
      NATS_TIMEOUT: '9s',
    })
    expect(code).toBe(0)
    expect(stdout).toMatch(/^S\n.*NATS_TIMEOUT=9s/s)
    expect(stdout).not.toContain('outside')
  })

  test('a context applies if it is named or selected there', async () => {
    const show = (flags = '') => `nats context explain ${flags} | grep -cw far || true`
    const lines = [
      show(),
      show('--context prod'),
      `NATS_CONTEXT=prod ${show()}`,
      `(unset NATS_URL; ${show()})`,
    ]

    const {stdout} = await runInside([...lines, 'nats context select prod >/dev/null', show()])
    expect(stdout).toBe('0\n1\n1\n1\n1\n')
  })

  test('commands with a login work', async () => {
    const lines = [
      'nats rtt --token any',
      'nats context add app --user app --password any --select',
      ADD,
    ]
    expect((await runInside([...lines, 'nats server ping'])).code).toBe(0)
  })

  test('other clients connect with any login on server 2.10', () => expectAnyLogin('2.10', []))

  test('with --no-system-account, the server accepts any login', async () => {
    const lines = [
      'NATS_SERVER_EXEC= nats rtt --no-context --user app --password any',
      'nats server list',
    ]
    const {stderr, code} = await runInside(lines, ['--no-system-account'])
    expect(stderr).toContain('this command needs a system account user')
    expect(code).toBe(4)
  })

  test('with --config, the variables for a login stay', async () => {
    const password = randomUUID()
    const file = join(temporaryFolder(), 'server.conf')
    writeFileSync(file, `host: 127.0.0.1\nauthorization {user: app, password: "${password}"}`)
    const variables = {NATS_USER: 'app', NATS_PASSWORD: password, NATS_CA: 'missing.pem'}
    const {stderr, code} = await runInside([ADD], ['--config', file], variables)
    expect({stderr, code}).toEqual({stderr: '', code: 0})
  })
})

test('passes on the exit code of the command with NATS_COMPAT=go', async () => {
  const {code} = await nats(exec('sh', '-c', 'exit 7'), {env: {...env, NATS_COMPAT: 'go'}})
  expect(code).toBe(7)
})
