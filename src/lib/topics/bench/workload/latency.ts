import {CliError, ExitCode} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {goDuration} from '#core/output/human.ts'
import type {Frames, Vary} from '#core/wire/frames.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock} from '../measure/clock.ts'
import {LatencyStarts} from '../measure/latency-starts.ts'
import {countSendable} from './bandwidth.ts'
import {BenchClient, type ClientRun} from './client.ts'
import {ReceivedNumbers, readMarkedIndex, toRunHash, writeMark} from './messages.ts'
import {startProbes, waitForLate, waitForProbes} from './pubsub.ts'
import {request} from './request.ts'
import {createFrames, createTemplate, type Layout} from './templates.ts'
import {MAX_REQUESTS} from './windows.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

const MAX_PER_WRITE = 64

/** `bench latency`: sends requests, or messages to itself, each when it is due. */
export async function measureLatency(options: WorkloadOptions): Promise<Workload> {
  const {plan, client, receiving: receiverSettings, reporter} = options
  if (plan.way === 'request') return request(options, MAX_REQUESTS)
  if (!receiverSettings) return new LatencyMeter(options)

  const receivingClient = await BenchClient.open(receiverSettings, reporter)
  receivingClient.failed.catch(client.fail)
  const meter = new LatencyMeter(options, receivingClient)
  await meter.waitUntilReached(receivingClient)
  return meter
}

/**
 * Publishes at the rate of the plan, and receives its own messages. Each body begins with a mark:
 * the hash of the run, and the index by which the start of its latency is looked up.
 */
class LatencyMeter implements Workload, Receiver<void> {
  private readonly client: BenchClient
  /** A second connection, to another server. Without one, `client` receives the messages. */
  private readonly receivingClient: BenchClient | undefined
  private readonly benchmarkId: string
  /** Each client has its own subject. */
  private readonly subject: string
  private readonly frames: Frames
  private readonly messageBytes: number
  private readonly latencyStarts = new LatencyStarts()
  /** `prepare` sets these two for each run. */
  private runHash = 0
  private receivedIndexes = new ReceivedNumbers()
  /** A probe of `waitUntilReached` counts, too. */
  private hasReceivedAny = false
  /** The time of the current read of the socket. `message` sets it, and `chunk` resets it to 0. */
  private chunkTime = 0

  constructor(options: WorkloadOptions, receivingClient?: BenchClient) {
    const {plan, client, member, id} = options
    const subject = `${plan.subject}.${member.client}`
    const template = createTemplate(client, {...plan, subject}, getBody(options))
    template.vary.push((offsets) => this.createMarkWriter(offsets))
    const {frames, bytes} = createFrames(client, template, MAX_PER_WRITE)

    this.client = client
    this.receivingClient = receivingClient
    this.benchmarkId = id
    this.subject = subject
    this.frames = frames
    this.messageBytes = bytes
    const subscriber = receivingClient ?? client
    subscriber.receive(plan.subjects === undefined ? subject : `${subject}.*`, this)
  }

  private createMarkWriter({body: bodyOffset}: Layout): Vary {
    return (block, messageStart, benchmarkIndex) => {
      const indexInRun = benchmarkIndex - this.client.currentRun.share.first
      writeMark(block, messageStart + bodyOffset, this.runHash, indexInRun)
    }
  }

  /**
   * Sends test messages (probes) until the server of `client` has learnt of the subscription.
   *
   * @throws CliError if none arrives in time
   */
  async waitUntilReached(receivingClient: BenchClient): Promise<void> {
    const {client} = this
    await receivingClient.connection.flush()
    const stopProbes = startProbes(client, this.subject)
    const probing = waitForProbes(receivingClient, () => this.hasReceivedAny)
    await Promise.race([probing, client.failed]).finally(stopProbes)
    if (this.hasReceivedAny) return

    const from = client.connection.getServer()
    const to = receivingClient.connection.getServer()
    throw new CliError(
      `messages from ${from} do not reach ${to} within ${goDuration(client.api.timeout)}`,
      {
        exitCode: ExitCode.Timeout,
        hint: 'check that the servers are connected and both users belong to the same account',
      },
    )
  }

  prepare({number}: ClientRun): void {
    this.runHash = toRunHash(this.benchmarkId, number)
    this.receivedIndexes = new ReceivedNumbers()
  }

  work(run: ClientRun): Promise<void> {
    return run.waitUnlessAbandoned(this.sendAll(run).then(() => this.countLost(run)))
  }

  message({chunk, start, end}: Frame): void {
    const {run} = this.client
    this.hasReceivedAny = true
    if (!run) return
    const indexInRun = readMarkedIndex(chunk, start, end, this.runHash)
    if (indexInRun === undefined) return

    const {tally, pace} = run
    const isNew = this.receivedIndexes.add(indexInRun)
    if (!isNew) {
      tally.duplicates++
      return
    }

    this.chunkTime ||= clock()
    tally.latencies.record(this.chunkTime - this.latencyStarts.get(pace!, indexInRun))
    tally.addMessages(1, this.messageBytes, this.chunkTime)
  }

  chunk(): void {
    this.chunkTime = 0
  }

  /** Messages that are due without a connection are lost, as they would be for an application. */
  private async sendAll(run: ClientRun): Promise<void> {
    const {client, frames} = this
    const {share, tally} = run
    const pace = run.pace!
    while (tally.sent < share.count && !run.isOver && this.isActive(run)) {
      const {sent} = tally
      await pace.waitWithTimer(sent)
      if (run.isOver) break

      const sendable = client.isConnected
        ? countSendable(client, frames.size, tally.unanswered)
        : Infinity
      if (sendable < 1) await delay(1)
      const count = Math.min(pace.countDue() - sent, share.count - sent, frames.perBlock, sendable)
      if (count < 1) continue

      this.latencyStarts.noteSent(pace, sent, count)
      if (client.isConnected) client.send(frames.make(share.first + sent, count))
      else tally.lost += count
      tally.sent += count
    }
  }

  /** Waits for the messages in flight, and counts those that do not arrive. */
  private async countLost(run: ClientRun): Promise<void> {
    const {client, receivingClient} = this
    const {tally} = run
    const expectsMore = () => tally.messages < tally.sent && this.isActive(run)
    // Messages arrive before the PONG, or were lost with the connection.
    while (expectsMore()) {
      const hasPong = await client.connection.flush().then(
        () => true,
        () => false,
      )
      if (hasPong) break
      await client.whenConnected()
    }

    if (receivingClient) await waitForLate(receivingClient, run, expectsMore)

    // An abandoned run has stopped waiting early, so its missing messages need not be lost.
    if (this.isActive(run) && !run.isAbandoned) tally.lost = tally.sent - tally.messages
  }

  /** After an interrupt, `work` can return before its loops. They end when this is false. */
  private isActive(run: ClientRun): boolean {
    return this.client.run === run && !this.client.connection.isClosed()
  }

  async close(): Promise<void> {
    return this.receivingClient?.close()
  }
}
