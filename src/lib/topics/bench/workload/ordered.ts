import {readSlice} from '#core/jetstream/read/reader.ts'
import type {Slice} from '#core/jetstream/read/slice.ts'
import {clock} from '../measure/clock.ts'
import {DelayedQueue} from './delayed-queue.ts'
import type {Workload, WorkloadOptions} from './workload.ts'

/**
 * `bench js ordered`: each client reads the whole stream with its own ordered consumer (ADR-17).
 */
export function readOrdered({plan, client, facts, reporter}: WorkloadOptions<'stream'>): Workload {
  const slice: Slice = {
    stream: plan.stream.name,
    subjects: plan.consumer?.filter ?? [],
    start: {sequence: 1},
    batch: plan.batch,
    retention: facts.retention,
  }
  return {
    async work(run) {
      const {tally, share, signal} = run
      const stopReading = new AbortController()
      void client.waitForEndOfReceiving(run).then(() => stopReading.abort())
      let received = 0
      // The clock is read once for each read of the socket. This is 0 until its first message.
      let chunkTime = 0

      const count = (size: number) => tally.addMessages(1, size)
      const delayed = plan.sleep ? new DelayedQueue(plan.sleep, count) : undefined
      const receiver = {
        message({headersStart, end}: {headersStart: number; end: number}) {
          chunkTime ||= clock()
          if (delayed) delayed.add(end - headersStart, signal)
          else tally.addMessages(1, end - headersStart, chunkTime)
          received++
          const shouldStop = received >= share.count
          return shouldStop
        },
        chunk() {
          chunkTime = 0
        },
        // The reader pauses while messages wait for --sleep.
        get busy() {
          return delayed?.busy
        },
      }
      const interrupt = stopReading.signal
      if (share.count > 0) await readSlice(client.api, slice, receiver, {reporter, interrupt})
      await delayed?.busy
    },
  }
}
