import {expect} from 'vitest'
import {Acknowledger} from '../../src/lib/core/jetstream/consume/acknowledger.ts'
import {Pull} from '../../src/lib/core/jetstream/consume/pull.ts'
import {Push} from '../../src/lib/core/jetstream/consume/push.ts'
import {sendConfirmed} from '../../src/lib/core/jetstream/consume/replies.ts'
import {type ConsumerInfo, consumerInfo} from '../../src/lib/core/jetstream/consumers.ts'
import type {Receiver} from '../../src/lib/core/wire/receiver.ts'
import {type Scenario, sweep} from '../support/faults/sweep.ts'
import type {Context} from '../support/faults/trial.ts'

const MESSAGES = 3
/**
 * The server redelivers in real time, where 10 ms are a second of the clock. Later redeliveries are
 * rarer: on a busy machine they would leave no pause in which a blocked connection is noticed.
 */
const BACKOFF_MS = [10, 10, 10, 10, 10, 100]
const SPEED = 100
/** Redeliveries count, too, and must not end a fetch. */
const MAX_DELIVERIES = 10_000

type Source = (context: Context, info: ConsumerInfo, receiver: Receiver) => Promise<void>

const fetchSome: Source = ({api, warn, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {
    count: MAX_DELIVERIES,
    timeout: api.timeout,
    warn,
    interrupt,
  }).run()

const pull: Source = ({api, warn, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {count: Infinity, timeout: Infinity, warn, interrupt}).run()

const pullOne: Source = ({api, warn, interrupt}, info, receiver) =>
  new Pull(api, info, receiver, {
    count: Infinity,
    timeout: Infinity,
    batch: 1,
    warn,
    interrupt,
  }).run()

const push: Source = ({api, warn, interrupt}, info, receiver) =>
  new Push(api, info, receiver, {warn, interrupt}).run()

/** Acknowledges messages, and waits for the work and all confirmations. */
type Acknowledging = (context: Context) => {
  send(reply: string): void
  busy?: Promise<void>
  finish(work: Promise<void>): Promise<unknown>
}

const inBatches: Acknowledging = ({api, warn}) => {
  const acknowledger = new Acknowledger(api.connection, {kind: '+ACK', counted: true})
  return {
    send: (reply) =>
      acknowledger.sendWhenRead({replies: [reply], taken: undefined, end: 0, pending: 0}),
    finish: (work) => acknowledger.finish(work, {timeout: () => api.timeout, warn}),
  }
}

/** As for `--command`. */
const oneByOne: Acknowledging = ({api}) => {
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

/**
 * An existing consumer delivers each message at least once. With one unacknowledged message at a
 * time, they are in order.
 */
const consume = (name: string, source: Source, acknowledging: Acknowledging): Scenario => ({
  name,
  async play(trial) {
    const {stream, client} = trial
    const follows = source !== fetchSome
    await stream.createWithGaps(MESSAGES)
    const config = {
      durable_name: 'C',
      ack_policy: 'explicit',
      backoff: BACKOFF_MS.map((ms) => ms * 1e6),
      max_deliver: MAX_DELIVERIES,
      max_ack_pending: 1,
      deliver_subject: source === push ? `push.${stream.name}` : undefined,
    }
    await client.api(`CONSUMER.CREATE.${stream.name}.C`, {stream_name: stream.name, config})

    // Server 2.10 can drop a message for good if the subscriber leaves while it is sent.
    const other = client.nc.subscribe(`push.${stream.name}`, {callback() {}})

    const shown = new Set<string>()
    const work = async (context: Context) => {
      const info = await consumerInfo(context.api, stream.name, 'C')
      const acknowledger = acknowledging(context)
      const receiver: Receiver = {
        message({body, reply}) {
          shown.add(String(body))
          acknowledger.send(reply)
          if (shown.size === MESSAGES) context.stop()
        },
        get busy() {
          return acknowledger.busy
        },
      }
      await acknowledger.finish(source(context, info, receiver))
    }
    await trial.run(work, {follows, speed: SPEED})
    other.unsubscribe()

    const read = () => client.api(`CONSUMER.INFO.${stream.name}.C`)
    const {num_pending: waiting, num_ack_pending: unacknowledged} = await read()
    expect([...shown]).toEqual(stream.bodies.slice(0, shown.size))
    const acknowledged = MESSAGES - waiting - unacknowledged
    expect(acknowledged, 'acknowledged messages').toBeLessThanOrEqual(shown.size)
    if (trial.error) return

    if (trial.isDown && shown.size < MESSAGES) {
      const reasons = trial.warnings.filter(({text}) => /^Cannot read .*: /.test(text))
      expect(reasons.length, 'warnings that say why nothing is read').toBeGreaterThan(1)
    } else if (!trial.isDown) {
      await expect.poll(read).toMatchObject({num_pending: 0, num_ack_pending: 0})
    }
  },
})

await sweep([
  consume('messages of a pull consumer are fetched', fetchSome, inBatches),
  consume('a pull consumer is followed', pull, inBatches),
  consume('a push consumer is followed', push, inBatches),
  consume('a worker acknowledges one message at a time', pullOne, oneByOne),
])
