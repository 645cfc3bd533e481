import {expect} from 'vitest'
import {
  type Acknowledging,
  consumeWith,
  fetchSome,
  inBatches,
  oneByOne,
  pull,
  pullOne,
  push,
  type Source,
} from '../../support/faults/consumers.ts'
import {expectBodies} from '../../support/faults/links/bodies.ts'
import {type LinkScenario, overLinks} from '../../support/faults/links/matrix.ts'
import {expectTimelyAcknowledgements} from '../../support/faults/links/patience.ts'

/** In real time. Only what is lost with a connection has to be delivered again. */
const ACK_WAIT_MS = {cut: 1000, healthy: 3_600_000}

const consuming = (name: string, source: Source, acknowledging: Acknowledging): LinkScenario => ({
  name,
  direction: 'down',
  async play(trial) {
    const {stream, client, isCut} = trial
    const bodies = await trial.fillStream()
    const config = {
      durable_name: 'C',
      ack_policy: 'explicit',
      ack_wait: ACK_WAIT_MS[isCut ? 'cut' : 'healthy'] * 1e6,
      deliver_subject: source === push ? `push.${stream.name}` : undefined,
    }
    await client.api(`CONSUMER.CREATE.${stream.name}.C`, {stream_name: stream.name, config})

    // Server 2.10 can drop a message for good if the subscriber leaves while it is sent.
    const keepsInterest = isCut && source === push
    const shown: Buffer[] = []
    const bySubject = new Map<string, Buffer>()
    await trial.run((context) =>
      consumeWith(context, stream.name, source, acknowledging, ({subject, body}) => {
        if (keepsInterest && shown.length === 0) void client.listen(`push.${stream.name}`)
        shown.push(Buffer.from(body))
        bySubject.set(subject, shown.at(-1)!)
        if (bySubject.size === bodies.length) context.stop()
      }),
    )

    const inOrder = bodies.flatMap((_, i) => bySubject.get(`${stream.prefix}.m${i}`) ?? [])
    expectBodies(isCut ? inOrder : shown, bodies)
    // A client cannot limit what a push consumer sends.
    if (!isCut && source !== push) expectTimelyAcknowledgements(trial.proxy.passages)
    const read = () => client.api(`CONSUMER.INFO.${stream.name}.C`)
    await expect.poll(read).toMatchObject({num_pending: 0, num_ack_pending: 0})
  },
})

await overLinks([
  consuming('messages of a pull consumer are fetched', fetchSome, inBatches),
  consuming('a pull consumer is followed', pull, inBatches),
  consuming('a push consumer is followed', push, inBatches),
  {
    ...consuming('a worker acknowledges one message at a time', pullOne, oneByOne),
    // Thousands of round trips would take an hour.
    fits: ({load}) => load !== 'small messages',
  },
])
