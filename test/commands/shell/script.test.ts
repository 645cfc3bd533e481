import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer

beforeAll(async () => {
  server = await startServer({jetstream: true})
  await server.nats.each(['kv add CONFIG', 'kv put CONFIG theme dark'])
})

describe('a script', () => {
  const script = (stdin: string, words = '', env = {}) =>
    server.nats(`shell ${words}`, {stdin, env, timeout: 20_000})

  test('can put an empty value, and goes on with the next line', async () => {
    const {stdout, code} = await script("kv put CONFIG empty ''\nkv get CONFIG empty --json\n")
    expect([code, JSON.parse(stdout).value]).toEqual([0, ''])
  })

  test('passes each long page of help on to a slow reader', async () => {
    const {stdout: page} = await server.nats('help --json')
    const line = "printf 'help --json\\nhelp --json\\n' | nats shell | { sleep 1; wc -c | xargs; }"
    const {stdout, stderr} = await server.nats.shell(line)
    expect([Number(stdout), stderr]).toEqual([2 * Buffer.byteLength(page), ''])
  })

  test('runs the lines of stdin over one connection, and prints only results', async () => {
    const lines = Array.from({length: 50}, (_, i) => `kv put CONFIG k${i} v${i}`)
    const before = await connections()
    const {stdout, stderr, code} = await script(
      ['# values', '', ...lines, 'nats kv get CONFIG k7 --raw'].join('\r\n'),
    )

    expect({stdout, stderr, code}).toEqual({
      stderr: '',
      code: 0,
      stdout: `${lines.map((_, i) => `v${i}\n`).join('')}v7`,
    })
    expect((await connections()) - before).toBe(1)
  })

  test('wraps its help at words', async () => {
    const {stdout} = await script('help\n')
    expect(stdout).toMatch(/\n {2}set \[FLAG…\] +add flags .*\n {15}\w.* show them\n/)
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([])
  })

  const connections = async () =>
    ((await (await fetch(`${server.httpUrl}/varz`)).json()) as {total_connections: number})
      .total_connections

  test('stops at the first failure, with its line and exit code', async () => {
    const {stdout, stderr, code} = await script(
      'rtt --json\nkv get CONFIG nope\nkv put CONFIG later x\n',
    )
    expect({stderr, code}).toEqual({
      stderr: expect.stringContaining('line 2 ended with exit code 3'),
      code: 3,
    })
    expect(stdout).not.toMatch(/x\n$/)
  })

  test('continues with --keep-going', async () => {
    const {stdout, stderr, code} = await script(
      'kv get CONFIG nope\nno such\nkv get CONFIG theme --raw',
      '--keep-going',
    )
    expect({stdout, code}).toEqual({stdout: 'dark', code: 9})
    expect(stderr).toMatch(
      /line 1 ended with exit code 3[\s\S]*line 2 ended with exit code 2[\s\S]*2 of 3 lines failed/,
    )
  })

  test.each([
    ['exit', 9],
    ['exit 0', 0],
    ['exit 4', 4],
  ])('with --keep-going, ends after a failure and `%s` with %i', async (exit, code) => {
    const lines = `kv get CONFIG nope\n${exit}\nkv get CONFIG theme --raw`
    expect(await script(lines, '--keep-going')).toMatchObject({stdout: '', code})
  })

  test('ends with an error if the word after `exit` is not a number', async () => {
    expect(await script('exit abc\nkv get CONFIG theme --raw', '--keep-going')).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('exit needs a number'),
      code: 2,
    })
  })

  test('passes pipes and redirections to a shell, and runs a file', async () => {
    const cwd = temporaryFolder()
    writeFileSync(
      join(cwd, 'lines'),
      'kv get CONFIG theme --raw | tr a-z A-Z\nkv get CONFIG theme --raw > out\n!cat out\n',
    )
    const {stdout, code} = await server.nats('shell -f lines', {cwd})
    expect({stdout, code}).toEqual({stdout: 'DARKdark', code: 0})
  })

  test.each([
    ['a pipe', 'echo hi | nats shell -f lines'],
    ['a file', 'echo hi > input; nats shell -f lines < input'],
  ])('keeps stdin open after a command has read it: %s', async (_, line) => {
    const cwd = temporaryFolder()
    writeFileSync(join(cwd, 'lines'), 'pub a\npub b\n!cat\npub c\n')
    const {stderr, code} = await server.nats.shell(line, {cwd})
    expect(code, stderr).toBe(0)
    expect(stderr.match(/(?<=Published )\d+/g)).toEqual(['3', '0', '0'])
  })

  test('runs benchmarks in their own process, and commands without the input of the script', async () => {
    const {stdout, code} = await script(
      'bench pub b --msgs 10 --clients 2 --json\nkv put CONFIG empty\nkv get CONFIG theme --raw',
    )
    expect(stdout).toContain('"format": "nats-bench/1"')
    expect({end: stdout.slice(-4), code}).toEqual({end: 'dark', code: 0})
  })

  // The executable ignores NODE_OPTIONS.
  test.skipIf(process.env.NATS_PROGRAM)(
    'runs the old form of bench in its own process',
    async () => {
      const preload = join(temporaryFolder(), 'preload.cjs')
      writeFileSync(preload, "if (process.argv.includes('bench')) console.error('own process')")
      const env = {NODE_OPTIONS: `--require=${JSON.stringify(preload)}`}
      const {stderr, code} = await script('bench b --pub 1 --msgs 10', '', env)
      expect({stderr, code}).toEqual({stderr: expect.stringContaining('own process'), code: 0})
    },
  )

  test('uses contexts and flags that were set', async () => {
    const home = temporaryFolder()
    const other = await startServer()
    await server.nats(['context', 'add', 'other', '--server', other.url], {home})
    const run = (stdin: string, words = 'shell') =>
      server.nats(words, {stdin, home, env: {NATS_URL: undefined}})
    expect(await run('use other\nrtt\n')).toMatchObject({
      stdout: expect.stringContaining(other.url),
      code: 0,
    })
    expect((await run('use other\nrtt\n', 'shell --no-context')).stdout).toContain(other.url)
    expect(await run('use nope\n')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('context not found'),
    })

    expect(await run('set --timeout 3s --password=s3cret\nset\nset --count 3\n')).toMatchObject({
      stdout: '--timeout 3s\n--password ***\n',
      code: 2,
      stderr: expect.stringContaining('--count is not a global flag'),
    })
  })
})
