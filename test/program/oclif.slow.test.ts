// The commands are oclif commands: its own `execute` finds them with oclif.manifest.json.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {Config} from '@oclif/core'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {index, ROOT} from '#support/program/build.ts'
import {startServer} from '#support/servers/server.ts'
import {interpret, type Node} from '../../src/argv.ts'

const {nats} = await startServer({jetstream: true})
await nats.each([
  'stream add ORDERS --subjects orders --defaults',
  'pub orders first --jetstream',
  'consumer add ORDERS BILLING --pull --defaults',
  'kv add CONFIG',
  'kv put CONFIG theme dark',
  'object add FILES',
])

/** Writes a program whose `require` finds the packages and the build of this project. */
function writeProgram(code: string): string {
  const file = join(temporaryFolder(), 'program.cjs')
  const root = JSON.stringify(`${ROOT}/`)
  writeFileSync(file, `require = require('node:module').createRequire(${root})\n${code}`)
  return file
}

const bin = writeProgram(`require('@oclif/core').execute({dir: ${JSON.stringify(ROOT)}})`)

/** The IDs of the commands below a topic, and their aliases. Aliases of topics are only ours. */
function listNames({children, names}: Node, prefix = ''): string[] {
  const own = [...Object.keys(children), ...Object.keys(names)]
    .filter((name) => children[names[name] ?? name]!.id)
    .map((name) => prefix + name)
  const below = Object.entries(children).map(([name, node]) => listNames(node, `${prefix}${name}:`))
  return [...own, ...below.flat()]
}

test("oclif's Config resolves every name and alias to the same command as we do", async () => {
  const config = await Config.load(ROOT)
  const names = listNames(index.root)
  expect(config.commandIDs.toSorted()).toEqual(names.toSorted())

  for (const name of names) {
    // oclif gives the entry of an alias that alias as its ID, but loads the class of the command.
    const {id} = await config.findCommand(name, {must: true}).load()
    expect(interpret(name.split(':'), index), name).toMatchObject({kind: 'run', id})
  }
})

test.each([
  ['context ls --json', '[]'],
  ['context list --json', '[]'],
  ['pub greetings hello --json', '"subject"'],
  ['sub --stream ORDERS --count 1 --raw', 'first'],
  ['request $JS.API.INFO "" --raw', 'account_info_response'],
  ['stream info ORDERS', 'Information for Stream ORDERS'],
  ['consumer ls ORDERS --names', 'BILLING'],
  ['kv get CONFIG theme --raw', 'dark'],
  ['object ls --names', 'FILES'],
  ['bench pub greetings --msgs 10 --json', '"nats-bench/1"'],
])("oclif's execute runs %s", async (line, expected) => {
  const {stdout, code} = await nats(line, {bin})
  expect({stdout, code}).toEqual({stdout: expect.stringContaining(expected), code: 0})
})

test("oclif's execute runs reply", async () => {
  const service = nats.start('reply help.please ok --count 1', {bin})
  await service.waitFor('stderr', /Listening/)
  expect((await nats('request help.please "" --raw')).stdout).toContain('ok')
  expect((await service.done).code).toBe(0)
})

test("an error has our message and exit code, and none of oclif's", async () => {
  const {stderr, code} = await nats('kv get CONFIG missing', {bin})
  expect({stderr, code}).toEqual({stderr: (await nats('kv get CONFIG missing')).stderr, code: 3})
})

test('the static run of a class returns its result or throws, and leaves nothing behind', async () => {
  const bin = writeProgram(`
    const KvGet = require('./dist/commands/kv/get.cjs').default
    KvGet.run(['CONFIG', 'theme', '--raw'])
      .then(({revision}) => console.log(' revision', revision))
      .then(() => KvGet.run(['CONFIG']))
      .catch(({oclif}) => console.log(oclif.exit, process.listenerCount('SIGINT')))`)
  expect(await nats('', {bin})).toMatchObject({
    stdout: 'dark revision 1\n2 0\n',
    stderr: expect.stringContaining('usage: nats kv get BUCKET KEY'),
    code: 0,
  })
})

test('a second class loads after the first has written to a pipe', async () => {
  const bin = writeProgram(`
    const run = (name, ...words) => require('./dist/commands/kv/' + name + '.cjs').default.run(words)
    run('get', 'CONFIG', 'theme', '--raw').then(() => run('ls', '--names'))`)
  expect(await nats('', {bin})).toMatchObject({stdout: 'darkCONFIG\n', code: 0})
})

test('commands that a program runs together each keep their own ID', async () => {
  const bin = writeProgram(`
    const BenchPub = require('./dist/commands/bench/pub.cjs').default
    const Rtt = require('./dist/commands/rtt.cjs').default
    Promise.all([BenchPub.run(['greetings', '--msgs', '10', '--json']), Rtt.run([])])
      .then(() => console.log(BenchPub.id, Rtt.id))`)
  const {stdout, stderr, code} = await nats('', {bin})
  expect(code, stderr).toBe(0)
  expect(stdout).toContain('nats bench pub greetings')
  expect(stdout).toMatch(/\nbench:pub rtt\n$/)
})
