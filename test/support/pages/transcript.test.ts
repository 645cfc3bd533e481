import {expect, test} from 'vitest'
import {formatOutput, likeExpected, readSteps, writeSteps} from './transcript.ts'

const BLOCK = `
Text.

    $ cat <<EOF
    > a
    > EOF
    a

    b
    $ false
    [1]

More text.`.split('\n')

test('a session keeps its text when it is read and written', () => {
  const parts = readSteps(BLOCK)
  expect(parts.filter((part) => typeof part !== 'string')).toEqual([
    {command: 'cat <<EOF\na\nEOF', output: ['a', '', 'b']},
    {command: 'false', output: ['[1]', '']},
  ])
  expect(writeSteps(parts)).toEqual(BLOCK)
})

test('the output has stdout, stderr and the exit code', () => {
  expect(formatOutput({stdout: 'a\n\n', stderr: 'b\n', code: 2})).toEqual(['a', '', '2> b', '[2]'])
  expect(formatOutput({stdout: 'a', stderr: '', code: 0})).toEqual(['a (no newline)'])
})

test.each([
  [['took <duration>'], ['took 1.5ms']],
  [['<time> <address>'], ['2026-01-31 10:00:00 127.0.0.1:4000']],
  [['2> <time> done'], ['2> 10:00:00 done']],
  [['[<time>] done'], ['[10:00:00] done']],
  [['<time> done'], ['10:00:00 done']],
  [
    ['a', '...', 'c', ''],
    ['a', 'b', 'b', 'c'],
  ],
  [['...'], []],
  [['a.c (<text>)'], ['a.c (anything)']],
  [['│ <time>              │ <number> │'], ['│ 2026-01-31 10:00:00 │       15 │']],
])('%j matches %j', (expected, actual) => {
  expect(likeExpected(expected, actual)).toEqual(expected)
})

test.each([
  [['took <duration>'], ['took long']],
  [['a'], []],
  [[], ['a']],
  [
    ['...', 'c'],
    ['a', 'b'],
  ],
  [['a.c'], ['abc']],
])('%j does not match %j', (expected, actual) => {
  expect(likeExpected(expected, actual)).toEqual(actual)
})

test('an update keeps lines that match, and replaces what differs from run to run', () => {
  const actual = ['one took 5ms', 'new', 'at 2026-01-31T10:00:00Z', '│ 127.0.0.1:4000 │']
  expect(likeExpected(['one took <duration>', 'old', ''], actual)).toEqual([
    'one took <duration>',
    'new',
    'at <time>',
    '│ <address>      │',
    '',
  ])
})

test('an update replaces measured durations, and keeps settings', () => {
  expect(likeExpected([], ['161ms, 1.5µs, 1.02s', '2m0s, 30.00s, 5s'])).toEqual([
    '<duration>, <duration>, <duration>',
    '2m0s, 30.00s, 5s',
  ])
})
