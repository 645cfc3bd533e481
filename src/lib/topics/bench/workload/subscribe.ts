import type {Frame} from '#core/wire/scanner.ts'
import {clock} from '../measure/clock.ts'
import {getSubjectFilter} from '../plan/plan.ts'
import type {Workload, WorkloadOptions} from './workload.ts'

/** `bench sub`: a run starts with the first message. */
export function subscribe({plan, client}: WorkloadOptions<'subject'>): Workload {
  // What has arrived in the current read of the socket, after which `chunk` is called. Updating the
  // tally for each message would take a tenth more processor time.
  let messages = 0
  let bytes = 0
  client.receive(getSubjectFilter(plan), {
    message({headersStart, end}: Frame) {
      const {run} = client
      if (!run || run.tally.messages + messages >= run.share.count) return
      messages++
      // Headers and body.
      bytes += end - headersStart
    },
    chunk() {
      if (!client.run || messages === 0) return
      const {tally, share, allReceived} = client.run
      const now = clock()
      if (tally.messages === 0) tally.started = now
      tally.addMessages(messages, bytes, now)
      messages = bytes = 0
      if (tally.messages >= share.count) allReceived.resolve()
    },
  })

  return {work: (run) => client.waitForEndOfReceiving(run)}
}
