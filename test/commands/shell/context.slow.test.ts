import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, beforeEach, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Running, nats as unconnected} from '#support/run/cli.ts'
import {plain, typist} from '#support/run/typing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let here: TestServer
let there: TestServer
let home: string

/** Each server has one stream, whose name shows which server a command used. */
beforeAll(async () => {
  here = await startServer({jetstream: true})
  there = await startServer({jetstream: true})
  await (await connectTo(here.url)).createStream('ON_HERE')
  await (await connectTo(there.url)).createStream('ON_THERE')
})

const run = (line: string) => unconnected(line, {home})

beforeEach(async () => {
  home = temporaryFolder()
  writeFileSync(join(home, 'nested'), 'stream ls --names\n')
  await run(`context add here --server ${here.url} --select`)
  await run(`context add there --server ${there.url}`)
})

/** Ways to run a command, which must all use the same server. */
const WAYS = [
  'stream ls --names',
  'stream ls --names | cat',
  'echo --names | xargs nats stream ls',
  '!nats stream ls --names',
  '!sh -c "nats stream ls --names"',
  'shell -f $HOME/nested',
]

describe('the server of a shell', () => {
  /**
   * Runs lines in a running shell.
   *
   * @returns the output of each
   */
  async function outputsOf(shell: Running, lines: string[]): Promise<string[]> {
    const outputs: string[] = []
    for (const line of lines) {
      const before = shell.stdout().length
      shell.write(`${line}\n!echo END\n`)
      await shell.waitFor('stdout', (text) => text.slice(before).endsWith('END\n'))
      outputs.push(shell.stdout().slice(before, -'END\n'.length))
    }
    return outputs
  }

  const startShell = (words = '') =>
    unconnected.startShell(`exec nats shell ${words}`, {home, stdin: ''})
  const all = (output: string) => WAYS.map(() => `${output}\n`)

  test('stays when other processes select another context, or remove the one in use', async () => {
    const shell = startShell()
    expect(await outputsOf(shell, WAYS.slice(0, 1))).toEqual(['ON_HERE\n'])
    await run('context select there')
    expect(await outputsOf(shell, WAYS)).toEqual(all('ON_HERE'))
    await run('context rm here -f')
    expect(await outputsOf(shell, WAYS)).toEqual(all('ON_HERE'))
    expect((await shell.whole()).code).toBe(0)
  })

  test('stays when the context is changed, until `use` reads it again', async () => {
    const shell = startShell('--context here')
    expect(await outputsOf(shell, ['stream ls --names'])).toEqual(['ON_HERE\n'])
    await run(`context add here --server ${there.url}`)
    expect(await outputsOf(shell, WAYS)).toEqual(all('ON_HERE'))
    expect(shell.stderr()).toContain(
      'context "here" was changed; to apply that to this shell, type `use here`',
    )
    expect(await outputsOf(shell, ['use here', 'stream ls --names'])).toEqual(['', 'ON_THERE\n'])
    expect((await shell.whole()).code).toBe(0)
  })

  test('is not changed by `context select`, which prints a notice', async () => {
    const shell = startShell()
    await outputsOf(shell, ['context select there'])
    expect(await outputsOf(shell, ['stream ls --names'])).toEqual(['ON_HERE\n'])
    expect(shell.stderr()).toContain(
      '"there" is selected now, but not in this shell: to use it, type `use there`',
    )
    expect(shell.stderr()).not.toContain('NATS_CONTEXT')

    // A separate process only finds NATS_CONTEXT in its environment, and not the shell that has set
    // it.
    await outputsOf(shell, ['!nats context select there'])
    expect(shell.stderr()).toContain(
      'NATS_CONTEXT takes precedence over the selected context: commands use "here"',
    )
    expect((await shell.whole()).code).toBe(0)
  })

  test('stays without a context when one is selected later', async () => {
    await run('context unselect')
    const shell = startShell(`--server ${here.url}`)
    await run('context select there')
    expect(await outputsOf(shell, WAYS)).toEqual(all('ON_HERE'))
    expect((await shell.whole()).code).toBe(0)
  })

  test('changes for a line with --context, and after `use`, which drops the previous server and user', async () => {
    const explicit = WAYS.slice(0, 2).map((way) =>
      way.replace('--names', '--names --context there'),
    )
    const shell = startShell()
    expect(await outputsOf(shell, explicit)).toEqual(['ON_THERE\n', 'ON_THERE\n'])
    expect(await outputsOf(shell, ['stream ls --names'])).toEqual(['ON_HERE\n'])
    expect((await shell.whole()).code).toBe(0)

    const env = {NATS_URL: here.url, NATS_USER: 'token'}
    const given = unconnected.startShell(`exec nats shell --timeout 9s --user other`, {
      home,
      env,
      stdin: '',
    })
    expect(await outputsOf(given, ['stream ls --names'])).toEqual(['ON_HERE\n'])
    expect(await outputsOf(given, ['use there', 'set'])).toEqual([
      '',
      '--timeout 9s\n--context there\n',
    ])
    expect(await outputsOf(given, WAYS)).toEqual(all('ON_THERE'))
    expect((await given.whole()).code).toBe(0)
  })

  test('keeps settings that have no variable, also for programs', async () => {
    const shell = startShell('--js-domain nowhere --keep-going')
    expect(await outputsOf(shell, WAYS.slice(0, 5))).toEqual(['', '', '', '', ''])
    expect(await outputsOf(shell, ['unset js-domain', 'stream ls --names'])).toEqual([
      '',
      'ON_HERE\n',
    ])
    expect((await shell.whole()).code).toBe(9)
  })
})

describe('a script with --keep-going', () => {
  const runScript = (line: string) =>
    unconnected('shell --keep-going', {home, stdin: `${line}\nstream ls --names\n`})

  test.each([
    'use nope',
    'use nope; stream ls --names',
    'use nope || set --json',
    'use',
    'use $MISSING',
    'use there > /dev/null',
    'use there; typo',
    'use there;; rtt',
    'context info nope && use there',
    'set --server ://',
    'set --sever localhost',
    'set --timeout never --context there',
    'unset sever',
    'context select nope',
    'nats ctx switch nope 2>/dev/null',
    '!nats context select nope',
    'context add other --server :// --select',
  ])('ends after a failed switch: %s', async (line) => {
    const {stdout, stderr, code} = await runScript(line)
    expect({stdout, code}).toEqual({stdout: '', code: 9})
    expect(stderr).toContain('further lines would use the previous server')
  })

  test.each([
    ['use nope || use there', 'ON_THERE', 0],
    ['use there || use nope', 'ON_THERE', 0],
    ['use there; stream info NOPE', 'ON_THERE', 9],
    ['set --timeout never', 'ON_HERE', 9],
    ['context info nope', 'ON_HERE', 9],
  ])('continues after %s', async (line, stream, code) => {
    expect(await runScript(line)).toMatchObject({stdout: `${stream}\n`, code})
  })
})

test('Tab leaves no connection open', async () => {
  const countConnections = async () =>
    ((await (await fetch(`${here.httpUrl}/varz`)).json()) as {connections: number}).connections
  const before = await countConnections()

  const type = typist(unconnected.inTerminal('shell', {home, timeout: 60_000}))
  await type('', /here> $/)
  await type('stream info ON_\t', /ON_HERE $/)
  await expect.poll(countConnections).toBeLessThanOrEqual(before)
})

test('the prompt shows where commands go', async () => {
  const shell = unconnected.inTerminal('shell', {home, timeout: 60_000})
  const type = typist(shell)
  await type('', /here> $/)
  await run('context select there')
  await type('stream info ON_\t', /ON_HERE $/)
  await type('\u0003', /here> $/)
  await type('\r', /"there" is selected now, but not in this shell[\s\S]*here> $/)
  await run('context rm here -f')
  await type(
    'stream ls --names\r',
    /ON_HERE\r?\n[\s\S]*"here" was removed; this shell continues[\s\S]*here> $/,
  )
  await type('stream ls --names\r', /ON_HERE[\s\S]*here> $/)
  await type(`set --server ${there.url}\r`, new RegExp(`127.0.0.1:${there.port}> $`))
  await type('stream info ON_\t', /ON_THERE $/)
  await type('\u0003unset server\r', /here> $/)
  await type('use nope\r', /context not found[\s\S]*here> $/)
  await type('set --server ://\r', /error[\s\S]*here> $/)
  await type('use there\r', /there> $/)
  await type('exit\r', /./)
  expect((await shell.done).code).toBe(0)
  expect(plain(shell.stdout())).not.toContain('ON_THERE\n')
})
