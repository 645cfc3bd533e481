import {describe, expect, test} from 'vitest'
import {readBashLine} from '../../src/completion/bash-line.ts'
import {bash, powershell} from '../../src/completion/shells.ts'

/** The default of COMP_WORDBREAKS. */
const BREAKS = ' \t\n"\'><=;|&(:'

describe('bash passes', () => {
  test.each<[line: string, words: string[], kept?: string]>([
    ['nats ', ['nats', '']],
    ['nats  stream in', ['nats', 'stream', 'in']],
    [String.raw`nats stream info my\ st`, ['nats', 'stream', 'info', 'my st']],
    [`nats get 'it is' "a \\$b \\c`, ['nats', 'get', 'it is', 'a $b \\c']],
    [`nats pub '' `, ['nats', 'pub', '', '']],
    ['nats --server=nats://a', ['nats', '--server=nats://a'], '--server=nats:'],
    ['nats --server "nats://a', ['nats', '--server', 'nats://a']],
    ["nats --server=tls:'//a", ['nats', '--server=tls://a'], '--server=tls:'],
    ["nats 'a:b'c", ['nats', 'a:bc']],
    ['nats stream ls 2> errors > out --n', ['nats', 'stream', 'ls', '--n']],
    ['nats kv import B <file ', ['nats', 'kv', 'import', 'B', '']],
  ])('%s', (line, words, kept = '') => {
    expect(readBashLine(line, BREAKS)).toMatchObject({words, kept, isTarget: false})
  })

  test.each([
    'nats stream ls >',
    'nats stream ls > ou',
    'nats stream ls 2>>ou',
    'nats kv import B < ',
  ])('a redirection: %s', (line) => expect(bash.read([BREAKS, line])).toBe('files'))
})

describe('bash gets', () => {
  test.each<[line: string, name: string, printed: string | undefined]>([
    ['nats ', 'a b$c', String.raw`a\ b\$c`],
    ['nats ', '~/$(rm -r .);`x`', '\\~/\\$\\(rm\\ -r\\ .\\)\\;\\`x\\`'],
    ['nats ', 'größe.*.>', String.raw`größe.\*.\>`],
    ["nats 'a", "a'b$c", String.raw`a'\''b$c`],
    ['nats "a', 'a"b`$c\\', 'a\\"b\\`\\$c\\\\'],
    ['nats "a', 'a!b', undefined],
    ['nats --server=nats:', '--server=nats://host', '//host'],
    ['nats --server=NATS:', '--server=nats://host', undefined],
  ])('after %s: %s', (line, value, printed) => {
    const asked = bash.read([BREAKS, line])
    expect(asked !== 'files' && asked.print({value})).toBe(printed)
  })
})

test.each([
  [
    ['stream', 'info', '='],
    ['stream', 'info', ''],
  ],
  [
    ['stream', '=in'],
    ['stream', 'in'],
  ],
  [
    ['--server=a', `='my st`],
    ['--server=a', 'my st'],
  ],
])('PowerShell passes %j', (handed, words) =>
  expect(powershell.read(handed)).toMatchObject({words}),
)

test.each([
  ['ORDERS', 'ORDERS\tORDERS\tORDERS'],
  ["it's $x", "'it''s $x'\tit's $x\tit's $x"],
  ['--server=nats://a', '--server=nats://a\t--server=nats://a\t--server=nats://a'],
])('PowerShell gets %s', (value, line) => {
  const asked = powershell.read(['='])
  expect(asked !== 'files' && asked.print({value})).toBe(line)
})
