// Core NATS has no acknowledgements, so a publisher counts its messages when a PONG confirms them.
// A block is one write: a buffer with many encoded messages, which is reused. A group is the blocks
// before one PING. Several groups are unconfirmed at a time, so that the server always has work.

import {setImmediate as nextTurn} from 'node:timers/promises'
import type {Frames} from '#core/wire/frames.ts'
import {getLink} from '#core/wire/link.ts'
import {clock, waitExactly} from '../measure/clock.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'
import {chooseStartWindow, chooseWindow, countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {createFrames, createTemplate, type FrameTemplate} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/** After this many bytes, or after this time, a PING follows. */
const GROUP_BYTES = 1024 * 1024
const GROUP_MS = 10
/**
 * Maximum number of groups without a PONG: enough to keep the server busy without using much
 * memory.
 */
const MAX_GROUPS = 4
/** With a rate or --sleep there are many small groups, which a slow network must not delay. */
const MAX_PACED_GROUPS = 1000

/**
 * Messages followed by a PING. `size` is their bytes on the wire, and `since` when the first was
 * written or, with a rate, was due.
 */
type Group = {count: number; blocks: Buffer[]; size: number; since: number}

/** `bench pub`: publishes as fast as the server accepts it, or at a rate. */
export function publish(options: WorkloadOptions): Workload {
  const {plan, client} = options
  return new GroupPublisher(client, plan, createTemplate(client, plan, getBody(options)))
}

/**
 * Returns the most messages of a block. Preparing a large block takes longer than sending few
 * messages. With a rate, few are due at a time.
 */
function chooseMaxBlock({sleep, rate, messages}: BenchmarkSettings): number | undefined {
  if (sleep) return 1
  return rate ? Math.ceil((rate * GROUP_MS) / 1000) : messages
}

/**
 * The most bytes without a PONG: a few full groups, or what a distant link needs to stay busy or to
 * keep a rate. More would raise the latency, but not the rate.
 */
const chooseMaxUnconfirmedBytes = (client: BenchClient): number =>
  Math.max(
    MAX_GROUPS * GROUP_BYTES,
    getLink(client.connection).sendWindow,
    chooseStartWindow(client, 'upload'),
  )

const isFull = (group: Group, bytes: number, now: number): boolean =>
  group.size >= bytes || now - group.since >= GROUP_MS

/**
 * Publishes groups of blocks. The PONG after a group confirms that the server has received it. The
 * latency is the time from the PING (with a rate: from when the first message of the group was due)
 * to its PONG.
 */
export class GroupPublisher implements Workload {
  private readonly client: BenchClient
  private readonly pauseMs: number | undefined
  private readonly frames: Frames
  private readonly messageBytes: number
  /** The blocks of confirmed groups, which can be filled again. */
  private readonly spare: Buffer[] = []
  /** The messages since the last PING. */
  private group: Group | undefined
  /** The groups that wait for their PONG, oldest first. */
  private unconfirmed: Promise<void>[] = []

  constructor(client: BenchClient, plan: BenchmarkSettings, template: FrameTemplate) {
    const {frames, bytes} = createFrames(client, template, chooseMaxBlock(plan))
    this.client = client
    this.pauseMs = plan.sleep
    this.frames = frames
    this.messageBytes = bytes
  }

  async work(run: ClientRun): Promise<void> {
    const {client, pauseMs} = this
    const {share, pace, signal} = run
    this.unconfirmed = []

    for (let sent = 0; sent < share.count && !run.isOver;) {
      if (!client.isConnected) {
        this.endGroup(run)
        await client.whenConnected(run)
        continue
      }

      const due = pace ? pace.countDue() - sent : Infinity
      if (due < 1) {
        await pace!.waitWithTimer(sent)
        continue
      }

      sent += this.writeBlock(run, sent, due)
      while (this.isWindowFull(run)) await run.waitUnlessAbandoned(this.unconfirmed.shift()!)

      // A very short pause or a late publisher never waits, but the answers must be read.
      if (pace || pauseMs) await nextTurn()
      if (pauseMs) await waitExactly(pauseMs, signal)
    }

    this.endGroup(run)
    await run.waitUnlessAbandoned(Promise.all(this.unconfirmed))
  }

  /** Sends up to `due` messages, and ends their group if it is complete. Returns their number. */
  private writeBlock(run: ClientRun, sent: number, due: number): number {
    const {client, frames} = this
    const {share, pace, tally} = run
    // On a slow link, full groups would take much longer than the run, and show no progress.
    const groupBytes = Math.min(GROUP_BYTES, chooseWindow(client, 'upload') / MAX_GROUPS)
    const perGroup = Math.ceil(groupBytes / frames.size)
    const count = Math.min(frames.perBlock, perGroup, share.count - sent, due)
    const now = clock()
    this.group ??= {count: 0, blocks: [], size: 0, since: pace ? pace.latencyStart(sent) : now}

    const {group} = this
    const block = this.spare.pop() ?? frames.copy()
    client.send(frames.fill(block, share.first + sent, count))
    group.blocks.push(block)
    group.count += count
    group.size += count * frames.size
    tally.sent = sent + count

    // A wait must not delay the PING. So the group ends after each block if there is a rate, and
    // before a --sleep that would keep it open for GROUP_MS or longer.
    const nextWrite = now + (this.pauseMs ?? 0)
    if (pace || isFull(group, groupBytes, nextWrite)) this.endGroup(run)
    return count
  }

  /**
   * Whether to wait for a PONG, because too many bytes or groups are unconfirmed, or because the
   * link could not carry more before the run ends.
   */
  private isWindowFull(run: ClientRun): boolean {
    const {client, frames, unconfirmed} = this
    const {tally, pace} = run
    if (unconfirmed.length === 0 || run.isAbandoned) return false
    if (tally.unanswered * frames.size > chooseMaxUnconfirmedBytes(client)) return true
    if (unconfirmed.length >= (pace || this.pauseMs ? MAX_PACED_GROUPS : MAX_GROUPS)) return true
    return countSendable(client, frames.size, tally.unanswered) < 1
  }

  private endGroup(run: ClientRun): void {
    if (this.group) this.unconfirmed.push(this.confirm(run, this.group))
    this.group = undefined
  }

  /** Sends the PING, and counts the messages when the PONG arrives. */
  private async confirm({tally, pace}: ClientRun, {count, blocks, since}: Group): Promise<void> {
    const {client} = this
    const pingTime = clock()
    try {
      await client.connection.flush()
      if (client.refusal) throw client.refusal
      tally.addMessages(count, count * this.messageBytes)
      tally.latencies.record(clock() - (pace ? since : pingTime))
      this.spare.push(...blocks)
    } catch {
      const lost = new Error('the connection was lost before the server confirmed the message')
      tally.addErrors(count, client.refusal ?? lost)
    }
  }
}
