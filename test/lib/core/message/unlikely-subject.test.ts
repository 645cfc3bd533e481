import {expect, test} from 'vitest'
import {checkSubject} from '#core/message/subject.ts'
import {describeUnlikelySubject, guessSubjects} from '#core/message/unlikely-subject.ts'

test.each([
  ['orders*', '"orders.>"'],
  ['orders>', '"orders.>"'],
  ['orders:*', '"orders.>"'],
  ['orders/*', '"orders.*"'],
  ['orders.eu>', '"orders.eu.>"'],
  ['orders.eu*', '"orders.*"'],
  ['orders.**', '"orders.>"'],
  ['orders.\\>', '"orders.>"'],
  ['orders.<id>.new', '"orders.*.new"'],
  ['orders.#', '"orders.>"'],
  ['#', '">"'],
  ['sensors/+/heat', '"sensors.*.heat"'],
  ['["a","b"]', '"a" and "b"'],
  ['[a.#,b]', '"a.>" and "b"'],
  ['["a"', '"a"'],
  ['b]', '"b"'],
  ["'orders.>'", '"orders.>"'],
  ['a.*,b.>', '"a.*" and "b.>"'],
])('%s probably means %s', (subject, meant) => {
  expect(describeUnlikelySubject(subject)).toContain(`; did you mean ${meant}?`)
})

test.each([
  '>',
  '*.a.>',
  '$KV.files.a/b.>',
  'chat.#general',
  'code.c++',
  'sms.+4912345',
  'items[0]',
  'place.52,13',
  "names.o'hara",
])('%s gets no warning', (subject) => {
  expect(describeUnlikelySubject(subject)).toBeUndefined()
  expect(guessSubjects(subject)).toEqual([subject])
})

test('all guesses for short subjects are valid', () => {
  let subjects = ['']
  for (let length = 1; length <= 4; length++) {
    subjects = subjects.flatMap((start) => [...'a.*>#/,["'].map((next) => start + next))
    const guesses = subjects.flatMap(guessSubjects)
    expect(() => guesses.map((one) => checkSubject(one, 'guess', {wildcards: true}))).not.toThrow()
  }
})
