import {expect, test} from 'vitest'
import {breakLines} from '#core/output/paragraph.ts'
import {generator} from '#support/random/random.ts'

test.each([
  ['start one with `nats server run --jetstream`, or wait', '`nats server run --jetstream`'],
  ['convert it (`jq -c .`) first', '`jq -c .`'],
  ['save one: nats context add NAME --server URL', 'nats context add NAME --server URL'],
  ["use: nats pub a 'b; c d' --count 2; then wait", "nats pub a 'b; c d' --count 2"],
])('%s keeps its command whole at every width', (text, command) => {
  for (let columns = 1; columns < 60; columns++) {
    expect(breakLines(text, 0, 2, columns)).toContain(command)
  }
})

test('the text around a command is wrapped', () => {
  expect(breakLines('a b: nats c d; e f', 0, 0, 1)).toBe('a\nb:\nnats c d;\ne\nf')
})

test('no text is lost', () => {
  const {below} = generator(1)
  const parts = ['nats', ' ', ' ', '`', "'", '"', ';', '(', 'a']
  for (let i = 0; i < 2000; i++) {
    const text = Array.from({length: below(20)}, () => parts[below(parts.length)]).join('')
    expect(breakLines(text, 0, 0, 5).replaceAll('\n', ' ')).toBe(text)
  }
})
