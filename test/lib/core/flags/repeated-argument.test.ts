import {expect, test} from 'vitest'
import {assignRepeatedArgument, hideRepeatedArgument} from '#core/flags/repeated-argument.ts'

const declared = {stream: {}, consumer: {multiple: true}, until: {}}

test.each([
  ['', {}],
  ['S', {}],
  ['S A', {consumer: ['A'], until: undefined}],
  ['S A 1h', {consumer: ['A'], until: '1h'}],
  ['S A B C 1h', {consumer: ['A', 'B', 'C'], until: '1h'}],
])('assigns the words "%s" to arguments', (line, expected) => {
  const raw = [
    {type: 'flag', input: '5s'},
    ...line.split(' ').map((input) => ({type: 'arg', input})),
  ]
  const args = {}
  assignRepeatedArgument(declared, {args, raw: line ? raw : []})
  expect(args).toEqual(expected)
})

test('oclif assigns the words if all arguments before the repeatable one are required', () => {
  const options = {args: {bucket: {required: true}, key: {multiple: true}}}
  expect(hideRepeatedArgument(options)).toBe(options)
  const args = {key: ['a']}
  assignRepeatedArgument(options.args, {args, raw: [{type: 'arg', input: 'B'}]})
  expect(args).toEqual({key: ['a']})
})
