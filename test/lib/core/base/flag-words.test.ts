import {expect, test} from 'vitest'
import {findSimilarWord} from '#core/base/flag-words.ts'

const words = ['stream', 'server', 'publish', 'pub', 'ls']

test.each([
  ['steam', 'stream'],
  ['sevrer', 'server'],
  ['pbu', 'pub'],
  ['pubs', 'pub'],
  ['publ', 'pub'],
  ['publi', 'publish'],
  ['strea', 'stream'],
])('the word nearest to %s is %s', (word, expected) =>
  expect(findSimilarWord(word, words)).toBe(expected),
)

test.each(['x', 'lx', 'kangaroo', ''])('no word is near %j', (word) =>
  expect(findSimilarWord(word, ['stream', 'server'])).toBeUndefined(),
)
