// When acknowledgements that were sent without asking for a confirmation are sent again.

import {afterEach, beforeEach, expect, test, vi} from 'vitest'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {Acks} from '#topics/bench/workload/acks.ts'
import type {BenchClient} from '#topics/bench/workload/client.ts'

beforeEach(() => void vi.useFakeTimers({toFake: ['performance']}))
afterEach(() => void vi.useRealTimers())

const REPEATED = 'PUB ack.2 4\r\n+ACK\r\nPUB ack.3 inbox.2 4\r\n+ACK\r\n'

/** Acknowledges message 1 with a confirmation, and 2 and 3 without. `sent` has the later writes. */
function acknowledgeThree() {
  const sent: string[] = []
  let replies!: Receiver<void>
  const client: Pick<BenchClient, 'send' | 'receiveReplies'> = {
    send: (operations) => void sent.push(operations.toString()),
    receiveReplies(receiver) {
      replies = receiver
      return 'inbox'
    },
  }
  const acks = new Acks(client as BenchClient, {coversAll: false, onConfirmed() {}})
  const add = (sequence: number) => {
    const reply = Buffer.from(`ack.${sequence}`)
    acks.add(reply, 0, reply.length, sequence, 10)
  }

  const answer = (subject: string, headers = '') => {
    const chunk = Buffer.from(subject + headers)
    const end = subject.length
    const frame = {chunk, subjectStart: 0, subjectEnd: end, headersStart: end, start: chunk.length}
    replies.message(frame as Frame)
  }

  add(1)
  acks.sendForConfirmation()
  answer('inbox.1')
  expect(acks.areConfirmed).toBe(true)

  add(2)
  add(3)
  acks.sendMostlyUnconfirmed()
  expect(sent.splice(0).at(-1)).toBe('PUB ack.2 4\r\n+ACK\r\nPUB ack.3 4\r\n+ACK\r\n')
  return {acks, sent, answer}
}

test('"no responders" is no confirmation, so they are sent again', () => {
  const {acks, sent, answer} = acknowledgeThree()
  acks.resend(true)
  answer('inbox.2', 'NATS/1.0 503\r\n\r\n')
  expect(acks.areConfirmed).toBe(false)

  acks.resend(true)
  expect(sent).toEqual([REPEATED, REPEATED])
  answer('inbox.2')
  expect(acks.areConfirmed).toBe(true)
})

test('after a reconnect, they are sent again at once and ask for a confirmation', () => {
  const {acks, sent} = acknowledgeThree()
  acks.resend(true)
  expect(sent).toEqual([REPEATED])
})

test('on the same connection, they are sent again only after a second', () => {
  const {acks, sent} = acknowledgeThree()
  vi.advanceTimersByTime(900)
  acks.resend(false)
  expect(sent).toEqual([])

  vi.advanceTimersByTime(200)
  acks.resend(false)
  expect(sent).toEqual([REPEATED])
})
