import {expect, test} from 'vitest'
import {Frame} from '#core/wire/scanner.ts'
import {generator} from '#support/random/random.ts'
import {readAnswer} from '#topics/consumer/watch/answer.ts'

function read(subject: string, body: string | Buffer) {
  const chunk = Buffer.concat([Buffer.from(`${subject} `), Buffer.from(body)])
  const bounds = {subjectEnd: subject.length, start: subject.length + 1, end: chunk.length}
  return readAnswer(Object.assign(new Frame(), {chunk, ...bounds}))
}

const BODIES = [
  ['', {type: 'ack'}],
  ['+ACK', {type: 'ack'}],
  ['+NXT 10', {type: 'ack'}],
  ['+WPI', {type: 'progress'}],
  ['-NAK', {type: 'nak'}],
  ['-NAK 1m30s', {type: 'nak', delay: 90e9}],
  ['-NAK {"delay":5}', {type: 'nak', delay: 5}],
  ['-NAK {"delay":"soon"}', {type: 'nak'}],
  ['+TERM  no address ', {type: 'term', reason: 'no address'}],
] as const

test('both forms of the subject give the numbers of the delivery', () => {
  const {below} = generator(1)
  for (let i = 0; i < 1000; i++) {
    const [deliveries, sequence, consumer_sequence] = [1 + below(9), 1 + below(1e9), 1 + below(1e9)]
    const numbers = `${deliveries}.${sequence}.${consumer_sequence}.1797709129000000000.${below(99)}`
    const subject = below(2) ? `$JS.ACK.S.C.${numbers}` : `$JS.ACK.hub.HASH.S.C.${numbers}.x`
    const [body, expected] = BODIES[below(BODIES.length)]!
    expect(read(subject, body)).toEqual({...expected, deliveries, sequence, consumer_sequence})
  }
})

test('other bodies and subjects are ignored, and no bytes cause an error', () => {
  expect(read('$JS.ACK.S.C.1.1.1.1.0', 'ACK')).toBeUndefined()
  expect(read('$JS.ACK.S.C.a.b.c.d.e', '+ACK')).toBeUndefined()
  expect(read(`$JS.ACK.S.C.1.1.${'9'.repeat(400)}.1.0`, '+ACK')).toBeUndefined()
  expect(read(`$JS.ACK.S.C.1.${'x'.repeat(20)}.1.1.0`, '+ACK')).toBeUndefined()

  const {below, bytes} = generator(2)
  for (let i = 0; i < 1000; i++) {
    const body = Buffer.concat([Buffer.from('-NAK '), bytes(below(12))])
    expect(read('$JS.ACK.S.C.1.1.1.1.0', body)?.type).toBe('nak')
  }
})
