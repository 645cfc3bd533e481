import {expect} from 'vitest'
import {
  type Acknowledging,
  consumeWith,
  fetchSome,
  inBatches,
  MAX_DELIVERIES,
  oneByOne,
  pull,
  pullOne,
  push,
  type Source,
} from '#support/faults/consumers.ts'
import {type Scenario, sweep} from '#support/faults/sweep.ts'
import type {Context} from '#support/faults/trial.ts'

const MESSAGES = 3
/**
 * The server redelivers in real time, where 10 ms are a second of the clock. Later redeliveries are
 * rarer: on a busy machine they would leave no pause in which a blocked connection is noticed.
 */
const BACKOFF_MS = [10, 10, 10, 10, 10, 100]
const SPEED = 100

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
    await client.nc.flush()

    const shown = new Set<string>()
    const work = (context: Context) =>
      consumeWith(context, stream.name, source, acknowledging, ({body}) => {
        shown.add(String(body))
        if (shown.size === MESSAGES) context.stop()
      })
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
