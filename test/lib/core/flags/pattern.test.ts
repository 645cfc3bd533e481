import {expect, test} from 'vitest'
import {readPattern} from '#core/flags/pattern.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'

function findHint(text: string): string | undefined {
  try {
    readPattern('--match', text)
    return undefined
  } catch (error) {
    return (error as {hint?: string}).hint
  }
}

test.each([
  ['[[:digit:]]{16}', 'write 0-9'],
  ['[^a[:^upper:]]', '[^A-Z]'],
  ['[\\][:word:]]', 'write \\w'],
  ['\\A4111', 'write ^'],
  ['(?i)1111\\z', 'write $'],
  ['\\Q4111\\E', 'backslash'],
  ['\\p{Nd}', 'list the characters'],
  ['[\\PL]', 'list the characters'],
  ['\\\\\\x{41}', '\\u'],
])('%s is refused as syntax of Go', (text, hint) => {
  expect(findHint(text)).toContain(hint)
})

test.each([
  ['[:abcdef:]', 'c'],
  ['[:digit:]', 'g'],
  ['[a][:digit:]', 'ag'],
  ['\\[:ok:]', '[:ok:]'],
  ['\\[[:alpha:]', '[h'],
  ['\\\\A\\\\z\\\\p', '\\A\\z\\p'],
  ['\\x41{2}', 'AA'],
])('%s matches %s', (text, found) => {
  expect(readPattern('--match', text).test(found)).toBe(true)
})

test('escaped text is never refused, and matches itself', () => {
  const parts = ['\\', 'A', 'z', 'p', 'x{', '[', ']', '[:digit:]', '^']
  for (const seed of listSeeds(300)) {
    const {below} = generator(seed * 7919)
    const text = Array.from({length: 6}, () => parts[below(parts.length)]).join('')
    const escaped = text.replace(/[\\[\]^{]/g, '\\$&')
    expect(readPattern('--match', `^${escaped}$`).test(text), text).toBe(true)
  }
})
