import {describe, expect, test} from 'vitest'
import {type Index, interpret} from '../../src/argv.ts'
import {commandTree} from '../../src/help/tree.ts'

const index: Index = {
  globalFlags: {
    server: {type: 'option', char: 's'},
    user: {type: 'option'},
    trace: {type: 'boolean'},
    tlsfirst: {type: 'boolean', allowNo: true, aliases: ['tls-first']},
  },
  root: commandTree([
    {id: 'publish', aliases: ['pub'], summary: ''},
    {id: 'context:ls', aliases: ['context:list', 'context:l'], summary: ''},
    {id: 'context:previous', aliases: ['context:-'], summary: ''},
    {id: 'stream:cluster:step-down', aliases: [], summary: ''},
    {id: 'bench:pub', aliases: [], summary: ''},
  ]),
  guides: ['checks'],
}
const read = (line: string) => interpret(line ? line.split(' ') : [], index)
/** Throws the error that users see if no plugin has this name either. */
const fail = (line: string) => {
  const request = read(line)
  throw request.kind === 'plugin' ? request.unknown : new Error(request.kind)
}

describe('finding the command', () => {
  test.each([
    ['publish a b', 'publish', ['a', 'b']],
    ['pub a b', 'publish', ['a', 'b']],
    ['context ls', 'context:ls', []],
    ['ctx l --names', 'context:ls', ['--names']],
    ['context -', 'context:previous', []],
    ['context -- -', 'context:previous', []],
    ['stream cluster step-down S', 'stream:cluster:step-down', ['S']],
    ['-s url pub a', 'publish', ['-s', 'url', 'a']],
    ['-surl pub a', 'publish', ['-surl', 'a']],
    ['--server=url pub a', 'publish', ['--server=url', 'a']],
    ['context --trace ls --names', 'context:ls', ['--trace', '--names']],
    ['--no-tls-first pub a', 'publish', ['--no-tls-first', 'a']],
    ['pub a --count 3 -s url', 'publish', ['a', '--count', '3', '-s', 'url']],
    ['pub a -- --help', 'publish', ['a', '--', '--help']],
    ['pub pub pub', 'publish', ['pub', 'pub']],
  ])('%s', (line, id, argv) => expect(read(line)).toEqual({kind: 'run', id, argv}))
})

test.each(['help checks', '--help checks', '-s url help checks'])('%s shows a guide', (line) =>
  expect(read(line)).toEqual({kind: 'guide', name: 'checks'}),
)

test('a guide refuses flags that it would ignore', () => {
  expect(() => read('help checks --json')).toThrow('the guide checks takes no arguments or flags')
  expect(() => read('--json help checks')).toThrow('the guide checks takes no arguments or flags')
})

describe('the old form of bench', () => {
  test.each([
    ['bench orders --pub 4', [], ['orders', '--pub', '4']],
    ['bench --js orders --sub=4', [], ['--js', 'orders', '--sub=4']],
    ['bench --server url orders --pub 1', ['--server', 'url'], ['orders', '--pub', '1']],
    [
      '-s url bench --trace orders --kv --pub 1 --trace',
      ['-s', 'url', '--trace'],
      ['orders', '--kv', '--pub', '1', '--trace'],
    ],
  ])('%s', (line, leading, argv) => expect(read(line)).toEqual({kind: 'old bench', leading, argv}))

  test('leaves everything else as it is', () => {
    expect(read('bench')).toEqual({kind: 'incomplete', id: 'bench'})
    expect(read('bench --help')).toEqual({kind: 'help', id: 'bench'})
    expect(read('bench orders --pub 4 --help')).toEqual({kind: 'help', id: 'bench'})
    expect(read('bench pub orders --pub 4')).toEqual({
      kind: 'run',
      id: 'bench:pub',
      argv: ['orders', '--pub', '4'],
    })
    expect(() => read('context orders --pub 4')).toThrow('unknown command "context orders"')
    expect(() => read('bench orders -- --pub')).toThrow('unknown command "bench orders"')

    // The rest of a user name must not be printed as the subject.
    expect(() => read('bench --user my name --pub 1')).toThrow('unknown command after the flags')
    expect(() => read('bench --server nats://u:my pass@h --pub 1')).toThrow(
      'unknown command after the flags',
    )
  })
})

describe('help and version', () => {
  test.each([
    ['', ''],
    ['--help', ''],
    ['help', ''],
    ['-s url', ''],
    ['help pub', 'publish'],
    ['pub --help', 'publish'],
    ['pub a b --help', 'publish'],
    ['help ctx', 'context'],
    ['context --help', 'context'],
    ['pub -h --help', 'publish'],
    ['help flags', 'flags'],
  ])('%j shows help', (line, id) => expect(read(line)).toEqual({kind: 'help', id}))

  test.each([
    ['-h', ''],
    ['-h pub', 'publish'],
    ['ctx -h', 'context'],
    ['pub -h', 'publish'],
    ['pub a -h', 'publish'],
    ['pub a --count 2 -h', 'publish'],
  ])('%j shows short help', (line, id) => expect(read(line)).toEqual({kind: 'short help', id}))

  test.each(['pub a -h Name:value', 'pub a --reply -h', 'pub a -- b -h'])(
    '%j passes -h to the command',
    (line) =>
      expect(read(line)).toEqual({kind: 'run', id: 'publish', argv: line.split(' ').slice(1)}),
  )

  test.each([
    ['help --json', ''],
    ['help flags --json', ''],
    ['-j --help', ''],
    ['help ctx -j', 'context'],
    ['context --json --help', 'context'],
    ['help pub --json', 'publish'],
    ['--json help pub', 'publish'],
    ['pub a --json b --help', 'publish'],
  ])('%j shows help as JSON', (line, id) => expect(read(line)).toEqual({kind: 'help as JSON', id}))

  test('--json applies to help and commands, and may precede them', () => {
    expect(read('--json pub a')).toEqual({kind: 'run', id: 'publish', argv: ['--json', 'a']})
    expect(() => fail('help zzz --json')).toThrow('unknown command "zzz"')
    expect(read('pub a --help -- --json')).toEqual({kind: 'help', id: 'publish'})
  })

  test('--version, with other global flags too', () => {
    expect(read('--version')).toEqual({kind: 'version'})
    expect(read('--trace --version')).toEqual({kind: 'version'})
  })

  test('a topic alone is incomplete', () => {
    expect(read('context')).toEqual({kind: 'incomplete', id: 'context'})
    expect(read('stream cluster')).toEqual({kind: 'incomplete', id: 'stream:cluster'})
  })
})

describe('a first word that is no command may be a plugin', () => {
  test.each([
    ['hello a --json b', [], ['hello', 'a', '--json', 'b']],
    ['-s url --trace hello --help', ['-s', 'url', '--trace'], ['hello', '--help']],
    ['help hello', [], ['hello', '--help']],
    ['--user u hello -- pub', ['--user', 'u'], ['hello', '--', 'pub']],
  ])('%s', (line, leading, argv) =>
    expect(read(line)).toMatchObject({kind: 'plugin', leading, argv}),
  )
})

describe('mistakes', () => {
  test.each(['-s', '--server', '--trace --user'])('%s without a value', (line) =>
    expect(() => read(line)).toThrow(/^--(server|user) needs a value$/),
  )

  test.each([
    ['pubb a', 'unknown command "pubb"', 'see: nats --help'],
    ['context lss', 'unknown command "context lss"', 'see: nats context --help'],
    ['bench pubb orders', 'unknown command "bench pubb"', 'see: nats bench --help'],
    [
      'bench --msgs 5 orders',
      "unknown flag '--msgs' before a command of bench",
      'put the flags of a command after its name',
    ],
    ['zzz', 'unknown command "zzz"', 'see: nats --help'],
    ['constructor', 'unknown command "constructor"', 'see: nats --help'],
    ['context toString', 'unknown command "context toString"', 'see: nats context --help'],
    ['--sever x pub', "unknown flag '--sever'", 'put the flags of a command after its name'],
    ['--count 3 pub', "unknown flag '--count'", 'put the flags of a command after its name'],
  ])('%s', (line, message, hint) => {
    expect(() => fail(line)).toThrowError(expect.objectContaining({message, hint, exitCode: 2}))
  })
})
