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
} from '#support/faults/consumers.ts'
import {expectBodies} from '#support/faults/links/bodies.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import {expectTimelyAcknowledgements} from '#support/faults/links/patience.ts'
import type {LinkTrial} from '#support/faults/links/trial.ts'

/** The server would count it in real time, and flood the link on a busy machine. */
const ACK_WAIT_MS = 3_600_000
const EXPIRE_MS = 250

/**
 * Stands in for the end of the ack wait: when the link is empty after a reconnect, the server
 * delivers the missing messages again.
 */
function expireMissing(
  {stream, client, proxy, clock, load}: LinkTrial,
  shown: Map<string, Buffer>,
) {
  if (proxy.connections < 2 || !proxy.isIdle) return

  for (let seq = 1; seq <= load.count; seq++) {
    const isMissing = !shown.has(`${stream.prefix}.m${seq - 1}`)
    if (isMissing) client.nc.publish(`$JS.ACK.${stream.name}.C.1.${seq}.${seq}.0.0`, '-NAK')
  }
  void clock.holdFor(client.nc.flush())
}

const consuming = (name: string, source: Source, acknowledging: Acknowledging): LinkScenario => ({
  name,
  direction: 'down',
  async play(trial) {
    const {stream, client, isCut} = trial
    const bodies = await trial.fillStream()
    const config = {
      durable_name: 'C',
      ack_policy: 'explicit',
      ack_wait: ACK_WAIT_MS * 1e6,
      deliver_subject: source === push ? `push.${stream.name}` : undefined,
    }
    await client.api(`CONSUMER.CREATE.${stream.name}.C`, {stream_name: stream.name, config})

    const shown: Buffer[] = []
    const bySubject = new Map<string, Buffer>()
    await trial.run((context) => {
      const timer = setInterval(expireMissing, EXPIRE_MS, trial, bySubject)
      return consumeWith(context, stream.name, source, acknowledging, ({subject, body}) => {
        // Server 2.10 can drop a message for good if the subscriber leaves while it is sent.
        if (isCut && shown.length === 0) void client.listen(`push.${stream.name}`)
        shown.push(Buffer.from(body))
        bySubject.set(subject, shown.at(-1)!)
        if (bySubject.size === bodies.length) context.stop()
      }).finally(() => clearInterval(timer))
    })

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
