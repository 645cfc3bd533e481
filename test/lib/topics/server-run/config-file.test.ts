import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {readConfig, renderText, type Value} from '#topics/server-run/config-file.ts'

const folder = temporaryFolder()

function read(text: string, env = {}) {
  writeFileSync(join(folder, 'a.conf'), text)
  return readConfig('a.conf', {env, locate: (path) => join(folder, path)})
}

const toPlain = (value: Value): unknown =>
  typeof value === 'object'
    ? Object.fromEntries([...value.values].map(([key, one]) => [key, toPlain(one)]))
    : value

test.each([
  ['a: nats://host:1#b // c', {a: 'nats://host:1#b'}],
  ['a: "$ONE", b: $ONE, c: $LOOP', {a: '$ONE', b: 'x y', c: undefined}],
  ['ONE: 1; a {ONE: 2, b: $ONE}; c: $ONE', {ONE: '1', a: {ONE: '2', b: '2'}, c: '1'}],
  [String.raw`a: "\xc3\xa9\t\\x41", b: 'C:\new'`, {a: 'é\t\\x41', b: 'C:\\new'}],
])('reads %s', (text, expected) => {
  expect(toPlain(read(text, {ONE: '"x y"', LOOP: '$LOOP'}))).toEqual(expected)
})

test.each(['a {b: 1', 'a: [1', 'a:', 'include a.conf', 'include .'])('refuses %s', (text) => {
  expect(() => read(text)).toThrow(/not understood|includes itself|not a regular file/)
})

test('reads generated files in every style, and the same from their lines', () => {
  const random = generator(76)
  const pick = (...texts: string[]) => texts[random.below(texts.length)]
  const createValue = (depth: number): [string, unknown] => {
    const kind = random.below(depth > 0 ? 4 : 2)
    const text = `${random.text()}${pick('', '}', '#', ' //')}`
    if (kind === 0) return [renderText(text), text]
    if (kind === 1) return [`'${text}'`, text]
    if (kind === 2) return [`[${createValue(depth - 1)[0]}, 1 # ]\n]`, undefined]
    const [source, value] = createBlock(depth - 1)
    return [`{${source}}`, value]
  }
  const createBlock = (depth: number): [string, unknown] => {
    let text = ''
    const values: Record<string, unknown> = {}
    for (let left = random.below(5); left > 0; left--) {
      const key = `k${random.below(4)}`
      const [source, value] = createValue(depth)
      text += `${pick(key, `"${key}"`)}${pick(':', ' = ', ' ')}${source}`
      text += pick('\n', '\r\n', ', ', ';', ' # "{\n', " // '}\n")
      values[key] = value
    }
    return [text, values]
  }

  for (let round = 0; round < 300; round++) {
    const [text, values] = createBlock(3)
    const config = read(text)
    expect(toPlain(config), text).toEqual(values)
    expect(read(config.lines.join('\n'))).toEqual(config)
  }
})
