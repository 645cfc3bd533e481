import {describe, expect, test} from 'vitest'
import {flagTable} from '#core/base/flag-words.ts'
import {commands, index} from '#support/program/build.ts'
import {startServer} from '#support/servers/server.ts'
import {interpret} from '../../src/argv.ts'

const {nats} = await startServer({jetstream: true})

const read = (line: string) => interpret(line.split(' '), index)

/** The flags in the Go client's help of each topic. */
const GO_FLAGS = {
  'bench:js': '--clients --msgs --progress --no-progress --csv --size --stream --sleep',
  'bench:kv': '--clients --msgs --progress --no-progress --csv --size --bucket --sleep',
  'bench:service': '--clients --msgs --progress --no-progress --csv --size --sleep',
  stream: '-a --all',
  consumer: '-a --all',
  'server:check': '--format --namespace --outfile',
  'server:request': '--limit --offset --name --host --cluster --tags',
  'server:report': '-R --reverse',
}

describe.each(Object.entries(GO_FLAGS))('%s', (topic, goFlags) => {
  const node = topic.split(':').reduce((above, name) => above.children[name]!, index.root)
  const table = flagTable(node.flags ?? {})

  test('takes the flags that it takes in the Go client', () => {
    expect([...table.keys()]).toEqual(expect.arrayContaining(goFlags.split(' ')))
  })

  test('reads each flag as its commands do', () => {
    for (const {id, flags} of commands.filter(({id}) => id.startsWith(`${topic}:`))) {
      for (const [written, form] of flagTable(flags)) {
        if (table.has(written)) expect(table.get(written), `${id} ${written}`).toEqual(form)
      }
    }
  })
})

test.each([
  ['s --all list --names', 'stream:ls', '--all --names'],
  ['stream -as url ls', 'stream:ls', '-as url'],
  ['stream -a cluster step-down S', 'stream:cluster:step-down', '-a S'],
  ['c -a ls ls', 'consumer:ls', '-a ls'],
  ['srv check --format=text conn', 'server:check:connection', '--format=text'],
  ['server check --namespace stream connection', 'server:check:connection', '--namespace stream'],
  ['server req --tags a --tags b conn 1', 'server:request:connections', '--tags a --tags b 1'],
  ['server rep -R conn', 'server:report:connections', '-R'],
  ['bench kv --no-progress --bucket get put', 'bench:kv:put', '--no-progress --bucket get'],
  [
    '-s url bench js --stream pub pub --msgs 5 sync a --create',
    'bench:js:pub:sync',
    '-s url --stream pub --msgs 5 a --create',
  ],
])('%s finds its command', (line, id, argv) =>
  expect(read(line)).toEqual({kind: 'run', id, argv: argv.split(' ')}),
)

test.each([
  ['stream -a --help', 'help', 'stream'],
  ['help stream -a ls', 'help', 'stream:ls'],
  ['server check --format text connection -h', 'short help', 'server:check:connection'],
  ['stream --trace', 'incomplete', 'stream'],
  ['stream --json', 'incomplete', 'stream'],
])('%s shows help', (line, kind, id) => expect(read(line)).toEqual({kind, id}))

describe('the program', () => {
  test('passes the flags to the command, also in a shell', async () => {
    expect((await nats('kv add SETTINGS')).code).toBe(0)
    expect(await nats.json('stream ls')).toEqual([])
    expect(await nats.json('stream -a ls')).toEqual(['KV_SETTINGS'])
    expect((await nats('shell', {stdin: 'stream -a ls'})).stdout).toContain('KV_SETTINGS')
    expect((await nats('server check --format prometheus connection')).stdout).toMatch(/^# HELP/)
  })

  test.each([
    ['server check --format', '--format needs a value', 'nats server check COMMAND --help'],
    ['server check --format connection', 'server check needs a command', 'are all, connection,'],
    ['bench js pub --msgs 5', 'bench js pub needs a command', 'async SUBJECT --create'],
    ['bench js pub --msgs 5 a', 'unknown command "bench js pub a"', 'async a --create'],
    ['stream -a lss', 'unknown command "stream lss"', 'did you mean: nats stream ls?'],
    ['stream -a cat S', "unknown flag '-a'", 'see: nats stream cat --help'],
    ['stream --names ls', "unknown flag '--names' before a command of stream", 'after its name'],
    ['stream --sever x ls', "unknown flag '--sever'", 'did you mean --server?'],
    ['-a stream ls', "unknown flag '-a'", 'after its name'],
    ['bench --msgs 5 js pub sync a', "unknown flag '--msgs' before", 'after its name'],
  ])('refuses %s', async (line, message, hint) => {
    const {stderr} = await nats.fails(line, 2, message)
    expect(stderr).toContain(hint)
  })
})
