import {setImmediate as nextTurn} from 'node:timers/promises'
import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {getLink} from '#core/wire/link.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock, pause} from '../measure/clock.ts'
import {type BenchmarkSettings, getSubjectFilter, STAMP_BYTES} from '../plan/plan.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {
  createFrames,
  createTemplate,
  type FrameTemplate,
  isStamp,
  ReceivedNumbers,
  readIndex,
  readPublisher,
  readTime,
  runNumber,
  writeStamp,
} from './messages.ts'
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
  const {work} = publisher(client, plan, template)
  let stopProbes: (() => void) | undefined

  return {
    prepare({number}) {
      run = runNumber(id, number)
      if (facts.isSpread) stopProbes ??= startProbes(client, subject, probe)
    },
    work(current) {
      stopProbes?.()
      return work(current)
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

/** After this many bytes, or after this time, a PING follows. */
const GROUP_BYTES = 1024 * 1024
const GROUP_MS = 10
/**
 * Maximum number of groups without a PONG: enough to keep the server busy without using much
 * memory.
 */
const WINDOW = 4
/** With a rate there are many small groups, which a slow network must not delay. */
const RATE_WINDOW = 1000

/** Messages followed by a PING. */
type Group = {count: number; blocks: Buffer[]; size: number; since: number}

/** `bench pub`: publishes as fast as the server accepts it, or at a rate. */
export function publish(options: WorkloadOptions): Workload {
  const {plan, client} = options
  return publisher(client, plan, createTemplate(client, plan, getBody(options)))
}

/**
 * Returns the most messages of a block. Preparing a large block takes longer than sending few
 * messages. With a rate, few are due at a time.
 */
function chooseMaxBlock({sleep, rate, messages}: BenchmarkSettings): number | undefined {
  if (sleep) return 1
  return rate ? Math.ceil((rate * GROUP_MS) / 1000) : messages
}

/** More unconfirmed bytes would raise the latency, but not the rate. */
const chooseMaxUnconfirmed = (client: BenchClient): number =>
  Math.max(
    WINDOW * GROUP_BYTES,
    getLink(client.connection).sendWindow,
    client.chooseStartWindow('upload'),
  )

const isFull = (group: Group, bytes: number, now: number): boolean =>
  group.size >= bytes || now - group.since >= GROUP_MS

/**
 * Publishes groups of blocks. The PONG after a group confirms that the server has received it. The
 * latency is the time from the PING (with a rate: from when the first message of the group was due)
 * to its PONG.
 */
function publisher(
  client: BenchClient,
  plan: BenchmarkSettings,
  template: FrameTemplate,
): Workload {
  const {sleep: pauseMs} = plan
  const {frames, bytes} = createFrames(client, template, chooseMaxBlock(plan))
  const spare: Buffer[] = []

  function write(group: Group, first: number, count: number): void {
    const block = spare.pop() ?? frames.copy()
    client.send(frames.fill(block, first, count))
    group.blocks.push(block)
    group.count += count
    group.size += count * frames.size
  }

  /** Sends the PING, and counts the messages when the PONG arrives. */
  async function confirm({tally, pace}: ClientRun, {count, blocks, since}: Group): Promise<void> {
    const sent = clock()
    try {
      await client.connection.flush()
      if (client.refusal) throw client.refusal
      tally.did(count, count * bytes)
      tally.latencies.record(clock() - (pace ? since : sent))
      spare.push(...blocks)
    } catch {
      const lost = new Error('the connection was lost before the server confirmed the message')
      tally.failed(count, client.refusal ?? lost)
    }
  }

  async function work(run: ClientRun): Promise<void> {
    const {share, pace, signal, tally} = run
    const window = pace ? RATE_WINDOW : WINDOW
    const unconfirmed: Promise<void>[] = []
    let group: Group | undefined

    const mustWait = () => {
      if (unconfirmed.length === 0 || run.isExpired) return false
      if (tally.unanswered * frames.size > chooseMaxUnconfirmed(client)) return true
      return unconfirmed.length >= window || client.countSendable(frames.size, tally.unanswered) < 1
    }

    const endGroup = () => {
      if (group) unconfirmed.push(confirm(run, group))
      group = undefined
    }

    for (let sent = 0; sent < share.count && !run.isOver; ) {
      if (!client.isConnected) {
        endGroup()
        await client.whenConnected(run)
        continue
      }

      const due = pace ? pace.count() - sent : Infinity
      if (due < 1) {
        await pace!.roughly(sent)
        continue
      }

      // On a slow link, full groups would take much longer than the run, and show no progress.
      const groupBytes = Math.min(GROUP_BYTES, client.chooseWindow('upload') / WINDOW)
      const most = Math.min(frames.perBlock, Math.ceil(groupBytes / frames.size))
      const count = Math.min(most, share.count - sent, due)
      const now = clock()
      group ??= {count: 0, blocks: [], size: 0, since: pace ? pace.latencyStart(sent) : now}
      write(group, share.first + sent, count)
      sent += count
      tally.sent = sent
      if (pace || pauseMs || isFull(group, groupBytes, now)) endGroup()

      while (mustWait()) await run.settle(unconfirmed.shift()!)

      if (pauseMs) {
        await pause(pauseMs, signal)
      } else if (pace) {
        // A publisher that is late never waits, but the answers of the server must be read.
        await nextTurn()
      }
    }

    endGroup()
    await run.settle(Promise.all(unconfirmed))
  }

  return {work}
}

/** `bench sub`: a run starts with the first message. */
export function subscribe({plan, client}: WorkloadOptions<'subject'>): Workload {
  // Updating the tally for each message would take a tenth more processor time.
  let messages = 0
  let bytes = 0
  client.receive(getSubjectFilter(plan), {
    message({headersStart, end}: Frame) {
      const {run} = client
      if (!run || run.tally.messages + messages >= run.share.count) return
      messages++
      bytes += end - headersStart
    },
    chunk() {
      if (!client.run || messages === 0) return
      const {tally, share, completed} = client.run
      const now = clock()
      if (tally.messages === 0) tally.started = now
      tally.did(messages, bytes, now)
      messages = bytes = 0
      if (tally.messages >= share.count) completed.resolve()
    },
  })

  return {work: (run) => client.whenReceived(run)}
}
