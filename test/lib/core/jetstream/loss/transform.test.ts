import {expect, test} from 'vitest'
import {applyTransform, reverseTransform} from '#core/jetstream/loss/transform.ts'
import {commonPattern, covers} from '#core/message/subject.ts'
import {generator} from '#support/random/random.ts'

test.each([
  ['a.>', 'b.>', 'a.x.y', 'b.x.y'],
  ['', 'b.>', 'a.x', 'b.a.x'],
  ['a.*', '', 'a.x', 'a.x'],
  ['a.*', 'b.$1', 'c.x', undefined],
  ['a.*.*', 'b.$2.$1', 'a.x.*', 'b.*.x'],
  ['a.*.>', 'b.$1.>', '>', 'b.*.>'],
  ['a.*', 'b.{{partition(3,1)}}.$1', 'a.*', 'b.*.*'],
  ['a.*', 'b.{{random(3)}}.$1', 'a.x', 'b.*.x'],
  ['a.*', 'b.{{split(1,-)}}.c', 'a.*', 'b.>'],
  ['a.*', 'b.{{future(1)}}', 'a.x', 'b.>'],
])('%s to %s turns %s into %s', (src, dest, subject, expected) => {
  expect(applyTransform({src, dest}, subject)).toBe(expected)
})

test.each([
  ['a.*.*', 'b.$1', 'b.x'],
  ['a.*', 'b.{{left(1,1)}}', 'b.x'],
  ['a.*', 'b.{{random(3)}}.$1', 'b.1.x'],
  ['a.>', 'b.>', 'c.x'],
  ['a.>', 'b.>', 'b'],
])('%s to %s cannot be reversed for %s', (src, dest, subject) => {
  expect(reverseTransform({src, dest}, subject)).toBeUndefined()
})

test('a transform that keeps all tokens is reversed, and its result for a pattern covers that for a subject', () => {
  const {below} = generator(39)
  for (let round = 0; round < 500; round++) {
    const tokens = Array.from({length: 2 + below(4)}, () => `t${below(3)}`)
    const hasRest = below(2) === 0
    const source = (hasRest ? tokens.slice(0, -1) : tokens).map((token) =>
      below(2) === 0 ? '*' : token,
    )
    const parts = source
      .filter((token) => token === '*')
      .map((_, i) => [`$${i + 1}`, `{{wildcard(${i + 1})}}`][below(2)])
    if (parts.length > 0) parts.splice(below(parts.length), 0, '{{partition(5,1)}}')
    const rest = hasRest ? ['>'] : []
    const transform = {
      src: [...source, ...rest].join('.'),
      dest: ['out', ...parts.reverse(), ...rest].join('.'),
    }

    const subject = tokens.join('.')
    const stored = applyTransform(transform, subject) ?? ''
    expect(reverseTransform(transform, stored)).toBe(subject)

    const other = Array.from({length: 1 + below(5)}, () => `t${below(3)}`).join('.')
    const pattern = commonPattern([subject, other])
    expect([covers(pattern, subject), covers(pattern, other)]).toEqual([true, true])
    expect(covers(applyTransform(transform, pattern) ?? '', stored)).toBe(true)
  }
})
