import {describe, expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {checkSubject} from '#core/message/subject.ts'

describe('checkSubject', () => {
  test.each(['a', 'a.b-c_d', '$JS.API.INFO', 'a*b.c>', 'ü.é', 'a\u0001b'])(
    'accepts %s to publish to',
    (subject) => {
      expect(checkSubject(subject)).toBe(subject)
    },
  )

  test.each(['*', '>', 'a.*', 'a.*.b', 'a.>', '*.>'])(
    'accepts %s only to subscribe to',
    (subject) => {
      expect(checkSubject(subject, 'subject', {wildcards: true})).toBe(subject)
      expect(() => checkSubject(subject)).toThrow('has a wildcard')
    },
  )

  test.each([
    ['', 'is empty'],
    ['a b', 'whitespace'],
    ['a\r\nPUB b', 'whitespace'],
    ['a\0', 'whitespace'],
    ['.', 'empty token'],
    ['.a', 'empty token'],
    ['a.', 'empty token'],
    ['a..b', 'empty token'],
    ['a.>.b', '> before its end'],
    ['>.a', '> before its end'],
    ['\ta', 'whitespace'],
  ])('refuses %j', (subject, problem) => {
    expect(() => checkSubject(subject, '--reply', {wildcards: true})).toThrow(UsageError)
    expect(() => checkSubject(subject, '--reply', {wildcards: true})).toThrow(problem)
    expect(() => checkSubject(subject)).toThrow(UsageError)
  })
})
