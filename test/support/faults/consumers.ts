import {type ConsumerInfo, consumerInfo} from '#core/jetstream/api/consumers.ts'
import {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {Pull} from '#core/jetstream/consume/pull.ts'
import {Push} from '#core/jetstream/consume/push.ts'
import {sendConfirmed} from '#core/jetstream/consume/replies.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {Context} from './trial.ts'

/** Redeliveries count, too, and must not end a fetch. */
export const MAX_DELIVERIES = 10_000

export type Source = (context: Context, info: ConsumerInfo, receiver: Receiver) => Promise<void>

export const fetchSome: Source = ({api, reporter, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {
    count: MAX_DELIVERIES,
    timeout: api.timeout,
    reporter,
    interrupt,
  }).run()

export const pull: Source = ({api, reporter, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {count: Infinity, timeout: Infinity, reporter, interrupt}).run()

export const pullOne: Source = ({api, reporter, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {
    count: Infinity,
    timeout: Infinity,
    batch: 1,
    reporter,
    interrupt,
  }).run()

export const push: Source = ({api, reporter, interrupt}, info, receiver) =>
  new Push(api, info, receiver, {reporter, interrupt}).run()

/** Acknowledges messages, and waits for the work and all confirmations. */
export type Acknowledging = (context: Context) => {
  send(reply: string): void
  busy?: Promise<void>
  finish(work: Promise<void>): Promise<unknown>
}

export const inBatches: Acknowledging = ({api, reporter}) => {
  const acknowledger = new Acknowledger(api.connection, {kind: '+ACK', acksOnceWritten: true})
  return {
    send: (reply) =>
      acknowledger.sendWhenRead({replies: [reply], written: undefined, outputEnd: 0, pending: 0}),
    finish: (work) => acknowledger.finish(work, {timeout: () => api.timeout, reporter}),
  }
}

/** As for `--command`. */
export const oneByOne: Acknowledging = ({api}) => {
  const {signal} = new AbortController()
  return {
    send(reply) {
      this.busy = sendConfirmed(api.connection, reply, '+ACK', signal).then(() => {})
    },
    finish(work) {
      return work.then(() => this.busy)
    },
  }
}

/** Reads and acknowledges the messages of the consumer C, until the context is stopped. */
export async function consumeWith(
  context: Context,
  stream: string,
  source: Source,
  acknowledging: Acknowledging,
  show: (frame: Frame) => void,
): Promise<void> {
  const info = await consumerInfo(context.api, stream, 'C')
  const acknowledger = acknowledging(context)
  const receiver: Receiver = {
    message(frame) {
      acknowledger.send(frame.reply)
      show(frame)
    },
    get busy() {
      return acknowledger.busy
    },
  }
  await acknowledger.finish(source(context, info, receiver))
}
