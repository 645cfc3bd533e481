import {expect, test} from 'vitest'
import {flagTable} from '#core/base/flag-words.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {readTokens} from '#core/flags/tokens.ts'
import {commands} from '#support/program/build.ts'
import {commandLine} from '#topics/bench/commands/command.ts'
import {KINDS, kinds} from '#topics/bench/kinds/index.ts'

const commandOf = (kind: string) =>
  commands.find(({id}) => id === `bench:${kind.replaceAll(' ', ':')}`)

test('every kind has a command', () => {
  expect(KINDS.filter((kind) => !commandOf(kind))).toEqual([])
})

test.each(KINDS)('the command of kind %s has its flags and arguments', (kind) => {
  const {flags, args} = commandOf(kind)!
  const own = Object.keys(flags).filter((name) => name !== 'json')
  expect(own.sort()).toEqual(Object.keys(kinds[kind].flags).sort())
  expect(Object.keys(args)).toEqual(Object.keys(kinds[kind].args))
})

test('the command line omits connection flags', () => {
  const argv = [
    '--server',
    'nats://u:p@h',
    'x y',
    '--password=secret',
    '--size',
    '1k',
    '-s',
    'nats://h',
    '--trace',
    '-H',
    'A:1',
  ]
  const tokens = [...readTokens(argv, flagTable({...globalFlags, ...kinds['js pub async'].flags}))]
  expect(commandLine('bench:js:pub:async', argv, tokens)).toBe(
    "nats bench js pub async 'x y' --size 1k -H 'A:***'",
  )
})
