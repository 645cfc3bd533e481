import {CliError, ExitCode} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {goDuration} from '#core/output/human.ts'
import {sendNow} from '#core/wire/connection.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock, waitExactly} from '../measure/clock.ts'
import {LatencyStarts} from '../measure/latency-starts.ts'
import {BenchClient, type ClientRun} from './client.ts'
import {Exchange, type ReplyVerdict} from './exchange.ts'
import {
  checkSize,
  createFrames,
  createTemplate,
  isNoResponders,
  ReceivedNumbers,
  readMarkedIndex,
  runNumber,
  writeMark,
} from './messages.ts'
import {startProbes, waitForLate, waitForProbes} from './pubsub.ts'
import {writeRandom} from './random-bytes.ts'
import {MAX_REQUESTS} from './windows.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const NEVER = new AbortController().signal
/** The queue group of services (ADR-32). */
const QUEUE = 'q'
const PUB = Buffer.from('PUB ')
/** Replies are collected for one write up to this size. */
const MAX_REPLY_BYTES = 1024 * 1024

/**
 * `bench service serve`: replies to each request with a body of the planned size. Requests before
 * the start of a run are answered too, and count in the next run.
 */
export function respond(options: WorkloadOptions<'subject'>): Workload {
  const {plan, client, pool} = options
  const body = getBody(options)
  checkSize(client, body.length)
  const head = ` ${body.length}\r\n`
  const tail = Buffer.concat([Buffer.from(head), body, Buffer.from('\r\n')])
  /** The operations for the requests of the current chunk. */
  let replies: Buffer[] = []
  /** The last operation. The next one usually differs only in the bytes of its subject. */
  let operation = Buffer.alloc(0)

  /** Requests that do not count yet, and the times of the first and last reply. */
  let answered = 0
  let first = 0
  let last = 0
  let delayed: Promise<void> = Promise.resolve()

  const count = () => {
    const {run} = client
    if (!run || answered === 0) return

    const {tally} = run
    const messages = plan.messages === undefined ? answered : pool.take(answered)
    answered = 0
    if (messages === 0) return

    if (tally.messages === 0) tally.started = first
    tally.addMessages(messages, messages * body.length, last)
    if (plan.messages !== undefined && pool.isEmpty) run.allReceived.resolve()
  }

  const send = (operations: Buffer, messages: number) => {
    // A buffer that still waits to be written cannot be used again.
    if (!sendNow(client.connection, operations)) operation = Buffer.alloc(0)
    last = clock()
    first ||= last
    answered += messages
    count()
  }

  const sendReplies = () => {
    const {length} = replies
    if (length > 0) send(length === 1 ? replies[0]! : Buffer.concat(replies), length)
    replies = []
  }

  const receiver = {
    message({chunk, replyStart, replyEnd}: Frame) {
      if (replyEnd === replyStart) return

      const {sleep} = plan
      const tailAt = PUB.length + replyEnd - replyStart
      if (sleep || replies.length > 0 || operation.length !== tailAt + tail.length) {
        operation = Buffer.allocUnsafe(tailAt + tail.length)
        operation.set(PUB)
        operation.set(tail, tailAt)
      }
      const reply = operation
      for (let i = PUB.length; i < tailAt; i++) reply[i] = chunk[replyStart + i - PUB.length]!
      if (plan.randomPayload) writeRandom(reply.subarray(tailAt + head.length), 0, body.length)

      if (!sleep) {
        if (replies.push(reply) * reply.length >= MAX_REPLY_BYTES) sendReplies()
        return
      }

      delayed = delayed.then(async () => {
        await waitExactly(sleep, client.run?.signal ?? NEVER)
        send(reply, 1)
      })
    },
    chunk: sendReplies,
  }
  client.receive(plan.subject, receiver, {queue: QUEUE})

  return {
    prepare: count,
    async work(run) {
      // The server decides how many requests each client receives, so all clients end together.
      const over = client.waitForEndOfReceiving(run)
      await withPeriodicCheck(() => pool.isEmpty && run.allReceived.resolve(), over)
      await client.connection.flush().catch(() => {})
      answered = 0
      first = 0
      last = 0
    },
  }
}

/**
 * `bench service request` and `bench latency --request`.
 *
 * @param window maximum number of unanswered requests
 */
export function request(options: WorkloadOptions, window = 1): Workload {
  const {plan, client} = options
  const exchange = new Exchange(client, plan, {window, isService: true})
  const framed = exchange.prepareMessages(createTemplate(client, plan, getBody(options)))
  const dialogue = {...framed, judge: (frame: Frame) => judgeReply(frame, framed.bytes)}
  return {work: (run) => exchange.run(run, dialogue)}
}

/** A reply can be the error of a service (ADR-32). */
function judgeReply(frame: Frame, bytes: number): ReplyVerdict {
  if (frame.headersStart === frame.start) return bytes
  if (isNoResponders(frame)) return 'again'
  const headers = frame.headers.toString('latin1')
  const code = /^Nats-Service-Error-Code: *(.*)$/im.exec(headers)?.[1]
  if (code === undefined) return bytes
  const text = /^Nats-Service-Error: *(.*)$/im.exec(headers)?.[1] ?? ''
  return new CliError(`the service returned error ${code} ${text}`.trim())
}

const MAX_BLOCK = 64

/** `bench latency`: sends requests or messages to itself, each when it is due. */
export async function measureLatency(options: WorkloadOptions): Promise<Workload> {
  const {plan, client, member, id, receiving, reporter} = options
  if (plan.way === 'request') return request(options, MAX_REQUESTS)

  /** Receives the messages from another server. */
  const receiver = receiving && (await BenchClient.open(receiving, reporter))
  const {connection, api} = client
  let runHash = 0
  let chunkTime = 0
  let received = new ReceivedNumbers()
  const starts = new LatencyStarts()
  let isReached = false
  receiver?.failed.catch(client.fail)

  // Each client has its own subject.
  const subject = `${plan.subject}.${member.client}`
  const template = createTemplate(client, {...plan, subject}, getBody(options))
  template.vary.push(
    ({body: bodyAt}) =>
      (block, at, index) =>
        writeMark(block, at + bodyAt, runHash, index - client.currentRun.share.first),
  )

  const {frames, bytes} = createFrames(client, template, MAX_BLOCK)
  const inbound = receiver ?? client
  inbound.receive(plan.subjects === undefined ? subject : `${subject}.*`, {
    message({chunk, start, end}) {
      isReached = true
      const index = client.run && readMarkedIndex(chunk, start, end, runHash)
      if (!client.run || index === undefined) return
      const {tally, pace} = client.run
      if (!received.add(index)) {
        tally.duplicates++
        return
      }

      chunkTime ||= clock()
      tally.latencies.record(chunkTime - starts.get(pace!, index))
      tally.addMessages(1, bytes, chunkTime)
    },
    chunk() {
      chunkTime = 0
    },
  })

  /**
   * Waits until the servers have exchanged the subscription.
   *
   * @throws CliError if no message arrives in time
   */
  async function untilReached(to: BenchClient): Promise<void> {
    await to.connection.flush()
    const stopProbes = startProbes(client, subject)
    await Promise.race([waitForProbes(to, () => isReached), client.failed]).finally(stopProbes)
    if (isReached) return

    const from = connection.getServer()
    const other = to.connection.getServer()
    throw new CliError(
      `messages from ${from} do not reach ${other} within ${goDuration(api.timeout)}`,
      {
        exitCode: ExitCode.Timeout,
        hint: 'check that the servers are connected and both users belong to the same account',
      },
    )
  }

  const isCurrent = (run: ClientRun) => client.run === run && !connection.isClosed()

  /** Messages that are due without a connection are lost, as they would be for an application. */
  async function send(run: ClientRun): Promise<void> {
    const {share, pace, tally} = run
    while (tally.sent < share.count && !run.isOver && isCurrent(run)) {
      const {sent} = tally
      await pace!.waitWithTimer(sent)
      if (run.isOver) break
      const most = client.isConnected
        ? client.countSendable(frames.size, tally.unanswered)
        : Infinity
      if (most < 1) await delay(1)
      const count = Math.min(pace!.countDue() - sent, share.count - sent, frames.perBlock, most)
      if (count < 1) continue
      starts.noteSent(pace!, sent, count)
      if (client.isConnected) client.send(frames.make(share.first + sent, count))
      else tally.lost += count
      tally.sent += count
    }
  }

  /** Waits for the messages in flight, and counts those that do not arrive. */
  async function countLost(run: ClientRun): Promise<void> {
    const {tally} = run
    const isMissing = () => tally.messages < tally.sent && isCurrent(run)
    // Messages arrive before the PONG, or were lost with the connection.
    while (isMissing()) {
      const isConfirmed = await connection.flush().then(
        () => true,
        () => false,
      )
      if (isConfirmed) break
      await client.whenConnected()
    }

    if (receiver) await waitForLate(receiver, run, isMissing)

    // What an interrupted run has stopped waiting for may still arrive.
    if (isCurrent(run) && !run.isAbandoned) tally.lost = tally.sent - tally.messages
  }

  if (receiver) await untilReached(receiver)
  return {
    prepare({number}) {
      runHash = runNumber(id, number)
      received = new ReceivedNumbers()
    },
    work: (run) => run.waitUnlessAbandoned(send(run).then(() => countLost(run))),
    close: async () => receiver?.close(),
  }
}
