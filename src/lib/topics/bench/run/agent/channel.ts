import type {Msg, NatsConnection} from '@nats-io/nats-core'
import {describeError, type ErrorDescription, ExitCode} from '#core/base/errors.ts'
import {parseJson, toJson} from '#core/base/json.ts'
import {goDuration} from '#core/output/human.ts'
import type {GroupReport} from '../../result/totals.ts'
import type {WorkloadFacts} from '../../workload/workload.ts'
import type {EventMessage} from '../remote-group.ts'

const BEAT_MS = 500
/**
 * After this many own heartbeats without a message, a side asks the server whether the other side
 * is connected.
 */
const SILENT_BEATS = 6
/**
 * After this many heartbeats, the other side counts as lost even if the server says that it is
 * connected: it hangs, or the server has not noticed yet that it is gone.
 */
const LOST_BEATS = 30
/** Space for the number and kind of a piece, in bytes. */
const HEAD_BYTES = 64
/** Maximum length of a message: the largest payload file as base64. */
const MAX_BYTES = 96 * 1024 * 1024

const BEAT = 'beat'
const PIECE = 'piece'
const LAST = 'last'

const frame = (number: number, kind: string, bytes: Uint8Array = new Uint8Array()) =>
  Buffer.concat([Buffer.from(`${number} ${kind}\n`), bytes])

const noHeartbeat = (beats: number) => `no heartbeat for ${goDuration(beats * BEAT_MS)}`

type ChannelEvents = {
  /** Receives any JSON. An error closes the channel. */
  message(message: unknown): void
  /** The other side is gone, or violates the protocol. */
  lost(why: string): void
}

/**
 * Carries the JSON messages between a coordinator and an agent about one job, split into pieces if
 * necessary. Core NATS can lose messages during a reconnect, so all are numbered. Heartbeats
 * contain the last number, which reveals losses at once.
 */
export class Channel {
  private readonly connection: NatsConnection
  private readonly to: string
  private readonly events: ChannelEvents
  private readonly timer: NodeJS.Timeout
  private readonly unsubscribe: () => void
  private sent = 0
  private received = 0
  private silentBeats = 0
  private pieces: Uint8Array[] = []
  private length = 0
  private isClosed = false

  /** @param subjects for sending and receiving */
  constructor(
    connection: NatsConnection,
    subjects: {to: string; from: string},
    events: ChannelEvents,
  ) {
    this.connection = connection
    this.to = subjects.to
    this.events = events
    const subscription = connection.subscribe(subjects.from, {
      callback: (error, message) => (error ? this.fail(error) : this.receive(message)),
    })
    this.unsubscribe = () => subscription.unsubscribe()
    this.timer = setInterval(() => this.beat(), BEAT_MS)
  }

  send(message: object): void {
    if (this.isClosed) return

    const bytes = Buffer.from(toJson(message))
    const most = this.connection.info!.max_payload - HEAD_BYTES
    for (let at = 0; at < bytes.length; at += most) {
      this.publish(
        ++this.sent,
        at + most < bytes.length ? PIECE : LAST,
        bytes.subarray(at, at + most),
      )
    }
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    clearInterval(this.timer)
    if (!this.connection.isClosed()) this.unsubscribe()
  }

  private publish(number: number, kind: string, bytes?: Uint8Array): void {
    try {
      this.connection.publish(this.to, frame(number, kind, bytes))
    } catch (error) {
      this.fail(error)
    }
  }

  /**
   * Sends a heartbeat. Silence is measured in own heartbeats instead of time, because messages may
   * be waiting unread after this process was suspended.
   */
  private beat(): void {
    this.silentBeats++
    if (this.silentBeats > LOST_BEATS) this.lose(noHeartbeat(LOST_BEATS))
    else if (this.silentBeats > SILENT_BEATS) void this.probe()
    else this.publish(this.sent, BEAT)
  }

  /** Sends a heartbeat as a request: the server answers at once if there is no subscriber. */
  private async probe(): Promise<void> {
    try {
      await this.connection.request(this.to, frame(this.sent, BEAT), {timeout: BEAT_MS})
    } catch (error) {
      const {exitCode} = describeError(error)
      if (exitCode === ExitCode.NoResponders && this.silentBeats > SILENT_BEATS) {
        this.lose(noHeartbeat(SILENT_BEATS))
      }
    }
  }

  private receive({data}: Msg): void {
    if (this.isClosed) return

    this.silentBeats = 0
    const end = data.indexOf(10)
    const head = Buffer.from(data.subarray(0, Math.max(0, end))).toString('latin1')

    const [number, kind] = head.split(' ')
    const expected = kind === BEAT ? this.received : this.received + 1
    if (kind !== BEAT && kind !== PIECE && kind !== LAST) this.lose('a control message is invalid')
    else if (Number(number) !== expected) this.lose('a control message was lost')
    else if (kind !== BEAT) this.add(data.subarray(end + 1), kind === LAST)
  }

  private add(piece: Uint8Array, isLast: boolean): void {
    this.received++
    this.length += piece.length
    this.pieces.push(piece)
    if (this.length > MAX_BYTES) this.lose('a control message is too long')
    if (!isLast || this.isClosed) return

    const bytes = Buffer.concat(this.pieces)
    this.pieces = []
    this.length = 0

    try {
      this.events.message(parseJson(bytes.toString()))
    } catch (error) {
      this.fail(error)
    }
  }

  private fail(error: unknown): void {
    this.lose(describeError(error).message)
  }

  private lose(why: string): void {
    if (this.isClosed) return
    this.close()
    this.events.lost(why)
  }
}

export const AGENT = 'nats-bench-agent'

export const offerSubject = (id: string) => `_NATS_BENCH.agent.${id}`

/**
 * The subjects on which agent and coordinator receive messages about a job.
 *
 * @param job a nuid
 */
export const jobSubjects = (job: string, agent: string) => ({
  agent: `_NATS_BENCH.job.${job}.${agent}.agent`,
  coordinator: `_NATS_BENCH.job.${job}.${agent}.coordinator`,
})

/** The state of an agent in its service statistics. */
export type AgentState = {
  host: string
  /**
   * Always 1. Version 0.1.0 offers jobs only to agents with protocol 1, and then prints why this
   * agent refuses.
   */
  protocol: 1
  /** The protocol of its jobs (offer.ts). Agents of version 0.1.0 do not send this field. */
  job_protocol?: number
  /**
   * The coordinator of its current jobs. Meanwhile the agent refuses jobs from other coordinators.
   */
  coordinator?: string
}

export type ToAgent =
  /** Connects the clients. `payload` is the file of --payload in base64. */
  | {say: 'gather'; id: string; facts: WorkloadFacts; payload?: string}
  | {say: 'clock'}
  /** Prepares a run. `shift` is how far the coordinator's clock is ahead. */
  | {say: 'arm'; number: number; shift: number}
  /** Starts the run at a time of the coordinator's clock. */
  | {say: 'run'; start: number}
  | {say: 'conclude'; published: [client: number, messages: number][]}
  | {say: 'stop'}
  | {say: 'close'}

export type FromAgent =
  | EventMessage
  | {say: 'ready'; threads: number}
  | {say: 'broken'; why: ErrorDescription}
  /** The agent's clock (clock.ts) and its time of day, in milliseconds. */
  | {say: 'clock'; clock: number; time: number}
  | {say: 'armed'}
  /** Messages per client, ordered by client. */
  | {say: 'progress'; messages: number[]}
  /**
   * `late` is how long after the start the agent received the command, in milliseconds; 0 if it was
   * in time.
   */
  | {say: 'report'; report: GroupReport; late: number}
  | {say: 'leaving'; why: string}
  | {say: 'closed'}
