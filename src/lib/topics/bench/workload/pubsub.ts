// Each body begins with a stamp: a hash of the run, the publisher, the index of the message, and
// when its latency started. From these, subscribers count losses and duplicates. If clients are on
// different servers, a subscription takes time to reach the others, and early messages would be
// lost. So publishers first send probes, until the subscribers have got one from each.

import {ifSuccessful} from '#core/base/if-successful.ts'
import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {clock} from '../measure/clock.ts'
import {getSubjectFilter, STAMP_BYTES} from '../plan/plan.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {
  isStamp,
  ReceivedNumbers,
  readIndex,
  readPublisher,
  readTime,
  toRunHash,
  writeStamp,
} from './messages.ts'
import {GroupPublisher} from './publish.ts'
import {createTemplate} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/** Messages that do not arrive within this time after the last one are lost. */
const LOSS_TIMEOUT_MS = 2000

/** Waits for missing messages, until they count as lost. */
export async function waitForLate(client: BenchClient, run: ClientRun, isMissing: () => boolean) {
  // On a slow link, the messages that the server has for this client arrive before the PONG.
  if (isMissing() && client.isConnected) await ifSuccessful(client.connection.flush())
  const start = clock()
  const isQuiet = () => clock() - Math.max(start, run.tally.ended) > LOSS_TIMEOUT_MS
  while (isMissing() && !isQuiet() && !run.isAbandoned) await delay(20)
}

const PROBE_SEND_MS = 100
const PROBE_CHECK_MS = 20
/** The number of the run in the stamp of a probe; -1 is the warm-up. */
const PROBE_RUN = -2

/** Sends probes that show when a subscription has reached the server of a client, until stopped. */
export function startProbes({connection}: BenchClient, subject: string, body?: Uint8Array) {
  const send = () => {
    if (!connection.isClosed()) connection.publish(subject, body)
  }
  const timer = setInterval(send, PROBE_SEND_MS).unref()
  send()
  return () => clearInterval(timer)
}

/** Waits for probes until `--timeout`, and returns whether they have arrived. */
export const waitForProbes = ({api}: BenchClient, haveArrived: () => boolean): Promise<boolean> =>
  poll(async () => haveArrived(), {
    timeout: api.timeout,
    interval: PROBE_CHECK_MS,
    until: Boolean,
  })

/** `bench pubsub`: each message has a stamp, and each subscriber expects all messages once. */
export function publishOrSubscribe(options: WorkloadOptions<'subject'>): Workload {
  const {plan, client, member, id, facts} = options
  if (member.role === 'subscriber') return subscribeAndCheck(options)

  let runHash = 0
  const template = createTemplate(client, plan, getBody(options))
  // The inner function writes the stamp of each message, just before it is sent.
  template.vary.push(({body: bodyAt}) => (block, at, index) => {
    const {share, pace} = client.currentRun
    const indexInRun = index - share.first
    const time = pace ? pace.latencyStart(indexInRun) : clock()
    writeStamp(block, at + bodyAt, {
      runHash,
      publisher: member.client,
      index: indexInRun,
      time,
    })
  })

  const probe = Buffer.alloc(STAMP_BYTES)
  writeStamp(probe, 0, {
    runHash: toRunHash(id, PROBE_RUN),
    publisher: member.client,
    index: 0,
    time: 0,
  })
  // With --multisubject, subscribers use `SUBJECT.*`, which any last token matches.
  const probeSubject = getSubjectFilter(plan).replace(/\*$/, '0')
  const publisher = new GroupPublisher(client, plan, template)
  let stopProbes: (() => void) | undefined

  return {
    prepare({number}) {
      runHash = toRunHash(id, number)
      if (facts.isSpread) stopProbes ??= startProbes(client, probeSubject, probe)
    },
    work(run) {
      stopProbes?.()
      return publisher.work(run)
    },
  }
}

function subscribeAndCheck(options: WorkloadOptions<'subject'>): Workload {
  const {plan, client, id, facts, reporter} = options
  const probeHash = toRunHash(id, PROBE_RUN)
  /** The publishers whose probes have arrived. */
  const reached = new Set<number>()
  /** Only before the first run, and only if the clients may be on different servers. */
  let needsProbes = facts.isSpread
  let runHash = 0
  /** When the current read of the socket arrived; 0 before its first message. */
  let chunkTime = 0

  /** The received messages of each publisher. */
  let received = new Map<number, ReceivedNumbers>()
  /** The number of messages of each publisher, once all of them are done. */
  let published: Map<number, number> | undefined
  const countMissing = () =>
    [...(published ?? [])].reduce(
      (sum, [publisher, count]) => sum + Math.max(0, count - (received.get(publisher)?.count ?? 0)),
      0,
    )

  client.receive(getSubjectFilter(plan), {
    message({chunk, headersStart, start, end}) {
      if (!client.run || !isStamp(chunk, start, end, runHash)) {
        if (isStamp(chunk, start, end, probeHash)) reached.add(readPublisher(chunk, start))
        return
      }

      const {tally} = client.run
      if (chunkTime === 0) chunkTime = clock()
      const publisher = readPublisher(chunk, start)
      const numbers = received.get(publisher) ?? new ReceivedNumbers()
      // Only a set that was just created is empty.
      if (numbers.count === 0) received.set(publisher, numbers)

      if (!numbers.add(readIndex(chunk, start))) {
        tally.duplicates++
        return
      }

      tally.addMessages(1, end - headersStart, chunkTime)
      tally.latencies.record(chunkTime - readTime(chunk, start))
    },
    chunk() {
      chunkTime = 0
      if (published && countMissing() === 0) client.run?.allReceived.resolve()
    },
  })

  /** Waits for messages that are still on their way, when the publishers are done. */
  async function waitForRest(run: ClientRun): Promise<void> {
    published = await run.published
    await waitForLate(client, run, () => countMissing() > 0)
  }

  return {
    async prepare({number}) {
      runHash = toRunHash(id, number)
      received = new Map()
      published = undefined
      if (!needsProbes) return

      needsProbes = false
      const publishers = Math.min(plan.clients, plan.messages ?? Infinity)
      if (await waitForProbes(client, () => reached.size >= publishers)) return
      reporter.inform(`Not all publishers reach the subscriber at ${client.connection.getServer()}`)
    },
    async work(run) {
      await run.waitUnlessAbandoned(Promise.race([run.allReceived, waitForRest(run)]))
      if (!run.cancelled.aborted) run.tally.lost = countMissing()
    },
  }
}
