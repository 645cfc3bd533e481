import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {clock} from '../measure/clock.ts'
import {getSubjectFilter, STAMP_BYTES} from '../plan/plan.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {
  createTemplate,
  isStamp,
  ReceivedNumbers,
  readIndex,
  readPublisher,
  readTime,
  runNumber,
  writeStamp,
} from './messages.ts'
import {GroupPublisher} from './publish.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/** Messages that do not arrive within this time after the last one are lost. */
const LOSS_TIMEOUT_MS = 2000

/** Waits for missing messages, until they count as lost. */
export async function waitForLate(client: BenchClient, run: ClientRun, isMissing: () => boolean) {
  // On a slow link, the messages that the server has for this client arrive before the PONG.
  if (isMissing() && client.isConnected) await client.connection.flush().catch(() => {})
  const start = clock()
  const isQuiet = () => clock() - Math.max(start, run.tally.ended) > LOSS_TIMEOUT_MS
  while (isMissing() && !isQuiet() && !run.isExpired) await delay(20)
}

const PROBE_INTERVAL_MS = 20
/** The number of the run in the stamp of a probe; -1 is the warm-up. */
const PROBE_RUN = -2

/** Sends probes that show when a subscription has reached the server of a client, until stopped. */
export function startProbes({connection}: BenchClient, subject: string, body?: Uint8Array) {
  const send = () => connection.isClosed() || connection.publish(subject, body)
  const timer = setInterval(send, 5 * PROBE_INTERVAL_MS).unref()
  send()
  return () => clearInterval(timer)
}

/** Waits for probes until `--timeout`, and returns whether they have arrived. */
export const waitForProbes = ({api}: BenchClient, haveArrived: () => boolean): Promise<boolean> =>
  poll(async () => haveArrived(), {
    timeout: api.timeout,
    interval: PROBE_INTERVAL_MS,
    until: Boolean,
  })

/** `bench pubsub`: each message has a stamp, and each subscriber expects all messages once. */
export function publishOrSubscribe(options: WorkloadOptions<'subject'>): Workload {
  const {plan, client, member, id, facts} = options
  if (member.role === 'subscriber') return checkingSubscriber(options)

  let run = 0
  const template = createTemplate(client, plan, getBody(options))
  template.vary.push(({body: bodyAt}) => (block, at, index) => {
    const {share, pace} = client.currentRun
    const own = index - share.first
    const time = pace ? pace.latencyStart(own) : clock()
    writeStamp(block, at + bodyAt, {run, publisher: member.client, index: own, time})
  })

  const probe = Buffer.alloc(STAMP_BYTES)
  writeStamp(probe, 0, {run: runNumber(id, PROBE_RUN), publisher: member.client, index: 0, time: 0})
  const subject = getSubjectFilter(plan).replace(/\*$/, '0')
  const publisher = new GroupPublisher(client, plan, template)
  let stopProbes: (() => void) | undefined

  return {
    prepare({number}) {
      run = runNumber(id, number)
      if (facts.isSpread) stopProbes ??= startProbes(client, subject, probe)
    },
    work(current) {
      stopProbes?.()
      return publisher.work(current)
    },
  }
}

function checkingSubscriber(options: WorkloadOptions<'subject'>): Workload {
  const {plan, client, id, facts, reporter} = options
  const probeRun = runNumber(id, PROBE_RUN)
  /** The publishers whose probes have arrived. */
  const reached = new Set<number>()
  let needsProbes = facts.isSpread
  let run = 0
  let now = 0

  /** The received messages of each publisher. */
  let received = new Map<number, ReceivedNumbers>()
  let published: Map<number, number> | undefined
  const missing = () =>
    [...(published ?? [])].reduce(
      (sum, [publisher, count]) => sum + Math.max(0, count - (received.get(publisher)?.count ?? 0)),
      0,
    )

  client.receive(getSubjectFilter(plan), {
    message({chunk, headersStart, start, end}) {
      if (!client.run || !isStamp(chunk, start, end, run)) {
        if (isStamp(chunk, start, end, probeRun)) reached.add(readPublisher(chunk, start))
        return
      }

      const {tally} = client.run
      if (now === 0) now = clock()
      const publisher = readPublisher(chunk, start)
      const from = received.get(publisher) ?? new ReceivedNumbers()
      if (from.count === 0) received.set(publisher, from)

      if (!from.add(readIndex(chunk, start))) {
        tally.duplicates++
        return
      }

      tally.did(1, end - headersStart, now)
      tally.latencies.record(now - readTime(chunk, start))
    },
    chunk() {
      now = 0
      if (published && missing() === 0) client.run?.completed.resolve()
    },
  })

  /** Waits for messages that are still on their way, when the publishers are done. */
  async function waitForRest(current: ClientRun): Promise<void> {
    published = await current.published
    await waitForLate(client, current, () => missing() > 0)
  }

  return {
    async prepare({number}) {
      run = runNumber(id, number)
      received = new Map()
      published = undefined
      if (!needsProbes) return

      needsProbes = false
      const publishers = Math.min(plan.clients, plan.messages ?? Infinity)
      if (await waitForProbes(client, () => reached.size >= publishers)) return
      reporter.inform(`Not all publishers reach the subscriber at ${client.connection.getServer()}`)
    },
    async work(current) {
      await current.settle(Promise.race([current.completed, waitForRest(current)]))
      if (!current.cancelled.aborted) current.tally.lost = missing()
    },
  }
}
