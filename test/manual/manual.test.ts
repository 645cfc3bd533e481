import {mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {stripVTControlCharacters} from 'node:util'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {PAGES} from '#support/pages/manual.ts'
import {findMissingLines, readExamples} from '#support/pages/shown-output.ts'
import {ROOT} from '#support/program/build.ts'
import {startProgram} from '#support/run/cli.ts'
import {wrapInTerminal} from '#support/run/terminal.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const readPage = (name: string) => readFileSync(join(ROOT, 'docs', 'guides', name), 'utf8')

const ORDERS = [
  'stream add ORDERS --subjects orders.> --defaults',
  "pub orders.new 'order {{Count}}' --count 3 --jetstream",
]
const DEAD_LETTER = [
  'dead-letters setup',
  'consumer add ORDERS BILLING --pull --defaults',
  'consumer add ORDERS SHIPPING --pull --defaults',
  'consumer next ORDERS SHIPPING --term',
  'stream cat DEAD_LETTERS --follow --limit 1',
]

test('the index links to every page', () => {
  const index = readFileSync(join(ROOT, 'docs', 'README.md'), 'utf8')
  expect(PAGES.filter((name) => !index.includes(`](${name})`))).toEqual([])
})

test('the blocks of the quick start can be pasted into a terminal, and print what it shows', async () => {
  const bin = temporaryFolder()
  symlinkSync(join(ROOT, 'bin', 'nats.js'), join(bin, 'nats'))
  const home = temporaryFolder()
  writeFileSync(join(home, '.bashrc'), `export NATS_URL=${NOWHERE}\n`)
  const terminal = startProgram(...wrapInTerminal('exec bash --norc --noprofile -i', {}), {
    stdin: '',
    home,
    cwd: temporaryFolder(),
    env: {
      TERM: 'xterm',
      // Also applies to the shell that one of the blocks opens. The empty prompt keeps lines of
      // output whole.
      PROMPT_COMMAND: 'echo "exit code $?"; PS1=',
      NATS_SERVER_BIN: installedServer('newest'),
      PATH: [bin, process.env.PATH].join(delimiter),
    },
  })

  const codes = () => terminal.stdout().match(/exit code \d+/g) ?? []
  const examples = readExamples(readPage('quick-start.md'))

  let count = 1
  for (const {commands, shown} of examples) {
    const message = commands.join('\n')
    const start = terminal.stdout().length
    const output = () =>
      stripVTControlCharacters(terminal.stdout().slice(start)).replace(/exit code \d+\s*?\n/g, '')
    terminal.write(`${commands.join('\r')}\r`)
    count += commands.length

    await expect.poll(() => codes().length, {message}).toBe(count)
    expect(new Set(codes()), terminal.stdout()).toEqual(new Set(['exit code 0']))
    await expect.poll(() => findMissingLines(shown, output()), {message}).toEqual([])
  }
})

test.each([
  ['apply.md', []],
  ['bodies.md', []],
  ['checks.md', ORDERS],
  ['dead-letters.md', [...ORDERS, ...DEAD_LETTER]],
  ['safety.md', ORDERS],
])('the commands of %s print what it shows', async (name, preparation) => {
  const {nats} = await startServer({jetstream: true})
  for (const line of preparation) {
    expect(await nats(line)).toMatchObject({code: 0})
  }

  const cwd = temporaryFolder()
  const [, file = ''] = /`nats\/orders\.yaml`.*?```yaml\n(.*?)```/s.exec(readPage('apply.md')) ?? []
  mkdirSync(join(cwd, 'nats'))
  writeFileSync(join(cwd, 'nats', 'orders.yaml'), file)

  const examples = readExamples(readPage(name)).filter(({shown}) => shown.length > 0)
  for (const {commands, shown} of examples) {
    const {stdout, stderr} = await nats.shell(commands.join('\n'), {cwd})
    expect(findMissingLines(shown, stdout + stderr), stdout + stderr).toEqual([])
  }
})

test('the session of shell.md prints what it shows', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats('kv add CONFIG')
  const [, session = ''] = /^(demo> .*?)\n```/ms.exec(readPage('shell.md')) ?? []
  const steps = session.split(/^demo> /m).slice(1)
  expect(steps).not.toEqual([])

  for (const step of steps) {
    const [command, ...shown] = step.split('\n')
    const {stdout, stderr, code} = await nats('shell', {stdin: `${command}\n`})
    expect({code, missing: findMissingLines(shown, stdout + stderr)}, command).toEqual({
      code: 0,
      missing: [],
    })
  }
})

test('no page opens a temporary shell that reads a startup file', () => {
  const opensShell = (name: string) =>
    /server exec .*-- (ba|z)sh(?! --norc| -c)/.test(readFileSync(join(ROOT, 'docs', name), 'utf8'))
  expect([...PAGES, '../README.md'].filter(opensShell)).toEqual([])
})

test('the lock of key-value.md admits one contender, and only its owner releases it', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats('kv add LOCKS --ttl 5m')
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'locked.sh'), /```sh\n(.*?)```/s.exec(readPage('key-value.md'))![1]!)
  const takeLock = async () => {
    const owner = nats.startShell('sh locked.sh cat', {cwd, stdin: 'working\n'})
    await owner.waitFor('stdout', /working/)
    return owner
  }
  const isLocked = async () => (await nats('kv get LOCKS deploy')).code === 0

  const alice = await takeLock()
  expect(await nats.shell('sh locked.sh echo Bob', {cwd})).toMatchObject({stdout: '', code: 8})
  expect(await isLocked()).toBe(true)

  // Her lock expires, and Bob takes it.
  await nats('kv del LOCKS deploy --force')
  const bob = await takeLock()
  expect((await alice.whole()).stderr).toContain('nats: error')
  expect(await isLocked()).toBe(true)
  expect((await bob.whole()).code).toBe(0)

  const interrupted = await takeLock()
  interrupted.kill('SIGINT')
  await interrupted.done
  expect(await isLocked()).toBe(false)

  expect((await nats.shell('sh locked.sh false', {cwd})).code).toBe(1)
  expect(await isLocked()).toBe(false)
})
