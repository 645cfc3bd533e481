import {expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {compileTemplate} from '#core/message/templates/templates.ts'
import {generator} from '#support/random/random.ts'

/** The text of a template or of a part of it, and its value for a count. */
type Sample<T> = {text: string; evaluate: (count: number) => T}

const COMPARISONS: [string, (a: number, b: number) => boolean][] = [
  ['eq', (a, b) => a === b],
  ['ne', (a, b) => a !== b],
  ['lt', (a, b) => a < b],
  ['le', (a, b) => a <= b],
  ['gt', (a, b) => a > b],
  ['ge', (a, b) => a >= b],
]

function createSamples(seed: number) {
  const {below} = generator(seed)

  function condition(depth: number): Sample<boolean> {
    const choice = depth === 0 ? 0 : below(4)
    if (choice === 0) {
      const [name, holds] = COMPARISONS[below(COMPARISONS.length)]!
      const limit = below(6)
      return {text: `${name} Count ${limit}`, evaluate: (count) => holds(count, limit)}
    }

    const a = condition(depth - 1)
    if (choice === 1) return {text: `not (${a.text})`, evaluate: (count) => !a.evaluate(count)}

    const b = condition(depth - 1)
    const both = `(${a.text}) (${b.text})`
    if (choice === 2) return {text: `and ${both}`, evaluate: (n) => a.evaluate(n) && b.evaluate(n)}
    return {text: `or ${both}`, evaluate: (n) => a.evaluate(n) || b.evaluate(n)}
  }

  function template(depth: number): Sample<string> {
    const word = `w${below(100)}`
    if (depth === 0) return {text: `${word}{{Count}}`, evaluate: (count) => `${word}${count}`}

    const branches = Array.from({length: 1 + below(3)}, () => ({
      when: condition(2),
      body: template(below(depth)),
    }))
    const otherwise = below(2) === 0 ? template(below(depth)) : undefined
    const chain = branches.map(({when, body}) => `if ${when.text}}}${body.text}`).join('{{else ')

    return {
      text: `${word}{{${chain}${otherwise ? `{{ else }}${otherwise.text}` : ''}{{end}}.`,
      evaluate(count) {
        const chosen = branches.find(({when}) => when.evaluate(count))?.body ?? otherwise
        return `${word}${chosen?.evaluate(count) ?? ''}.`
      },
    }
  }

  return {template, below}
}

test('random conditions choose the branch that JavaScript chooses', () => {
  const {template} = createSamples(1)
  const counts = [0, 1, 2, 3, 4, 5, 6]
  for (let i = 0; i < 500; i++) {
    const {text, evaluate} = template(3)
    const {render} = compileTemplate(text, 'body')
    expect(
      counts.map((count) => render({count})),
      text,
    ).toEqual(counts.map(evaluate))
  }
})

test('a damaged template is refused as a usage error, or renders', () => {
  const {template, below} = createSamples(2)
  let refused = 0
  for (let i = 0; i < 2000; i++) {
    const {text} = template(2)
    const at = below(text.length)
    const damaged = text.slice(0, at) + text.slice(at + 1 + below(8))
    try {
      compileTemplate(damaged, 'body').render({count: 1})
    } catch (error) {
      expect(error, damaged).toBeInstanceOf(UsageError)
      refused++
    }
  }
  expect(refused).toBeGreaterThan(1000)
})
