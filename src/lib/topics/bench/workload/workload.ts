// A `Workload` is what one client does in a benchmark. A `WorkloadSetup` prepares a stream or
// bucket before the clients start, and gives them `WorkloadFacts` about it.
// A client must cost far less than what it measures, so it encodes messages once, and creates no
// promise for each. Its `Receiver` gets `message` for each message, with offsets into a buffer, and
// `chunk` after each read of the socket. So it reads the clock and answers once for many messages.

import {setCheckInterval} from '#core/base/timer.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import type {StreamConfig, StreamInfo} from '#core/jetstream/api/streams.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {StoredMessages} from '../measure/delivery/records.ts'
import type {GroupMember, SettingName, SettingsWith} from '../plan/plan.ts'
import type {BenchClient, ClientRun} from './client.ts'

/**
 * Each kind of benchmark sets only the facts that it needs. They are sent to the processes of
 * `nats bench agent`, which can have another version, so the names of the fields must not change.
 */
export type WorkloadFacts = {
  /** The number of messages that can be read. No run asks for more. */
  available?: number
  /** For gets: the first and last sequence, and the number of messages on the subjects. */
  first?: number
  last?: number
  messages?: number
  /** Whether sequences are missing. */
  gaps?: boolean
  /** Whether the stream allows direct gets (ADR-31). */
  direct?: boolean
  /** How many keys or objects `0`, `1`, … exist without a gap; 0 if they were not counted. */
  values?: number
  consumer?: ConsumerConfig
  /** The time of the stream's leader minus `clock()`, in milliseconds. Server 2.9 has no time. */
  serverOffset?: number
  /** The retention policy of the stream. */
  retention?: string
  /** Whether the clients may be on different servers. */
  isSpread?: boolean
}

/** `Has` names the optional settings that the plan is known to have. */
export type WorkloadOptions<Has extends SettingName = never> = {
  plan: SettingsWith<Has>
  /** The file of --payload. */
  payload?: Uint8Array
  client: BenchClient
  /** For `nats latency`: how to connect to the server that delivers the messages. */
  receiving?: Settings
  /** The number and role of this client. */
  member: GroupMember
  /** Identifies the benchmark. It is the same for all its clients. */
  id: string
  facts: WorkloadFacts
  pool: MessagePool
  reporter: Reporter
}

/** The body of the messages: the file of --payload, or zeros. */
export const getBody = ({plan, payload}: WorkloadOptions): Uint8Array =>
  payload ?? Buffer.alloc(plan.size)

/** The work of one client, in all runs until its connection is closed. */
export interface Workload {
  /** Called before a run: messages of other clients may arrive before `work` is called. */
  prepare?(run: ClientRun): void | Promise<void>
  /** Resolves when the client has done its part of the messages, or the run is over. */
  work(run: ClientRun): Promise<void>
  close?(): Promise<void>
}

const CHECK_INTERVAL_MS = 50

/** Waits for `work`, and calls `check` regularly until then. */
export async function withPeriodicCheck(check: () => void, work: Promise<unknown>): Promise<void> {
  using _timer = setCheckInterval(check, CHECK_INTERVAL_MS)
  await work
}

/**
 * Wraps a periodic check, so that it is skipped between runs and without a connection. The check
 * learns whether the client has reconnected since it last ran.
 */
export function onlyWhileConnected(
  client: BenchClient,
  check: (hasReconnected: boolean) => void,
): () => void {
  let {reconnects} = client
  return () => {
    if (!client.run || !client.isConnected) return
    check(client.reconnects !== reconnects)
    reconnects = client.reconnects
  }
}

/**
 * Counts the messages that the clients have yet to request, also across threads. A client takes
 * some before it requests them, and gives back those that it did not receive.
 */
export class MessagePool {
  private readonly remaining: BigInt64Array

  /** @param memory 8 bytes */
  constructor(memory: SharedArrayBuffer) {
    this.remaining = new BigInt64Array(memory)
  }

  fill(count: number): void {
    Atomics.store(this.remaining, 0, BigInt(Math.min(count, Number.MAX_SAFE_INTEGER)))
  }

  /**
   * Takes up to `wanted` messages, but only a fair share of the remaining ones. Returns their
   * number.
   */
  take(wanted: number, clients = 1): number {
    const remaining = Number(Atomics.load(this.remaining, 0))
    const claimed = Math.min(wanted, Math.max(1, Math.ceil(remaining / clients)))
    const remainingBefore = Number(Atomics.sub(this.remaining, 0, BigInt(claimed)))
    const taken = Math.max(0, Math.min(claimed, remainingBefore))
    // Another thread may have taken some between the load and the subtraction.
    if (taken < claimed) this.giveBack(claimed - taken)
    return taken
  }

  giveBack(count: number): void {
    Atomics.add(this.remaining, 0, BigInt(count))
  }

  get isEmpty(): boolean {
    return Atomics.load(this.remaining, 0) <= 0n
  }
}

/** The stream or bucket of a benchmark, which is prepared before the clients start. */
export type WorkloadSetup = {
  facts: WorkloadFacts
  /** For the result: the configuration of the stream, or of the bucket's stream. */
  stream?: StreamConfig
  /** The name of the server that leads the stream. */
  leader?: string
  /** The stream or bucket before --purge, if the benchmark writes to it and may overfill it. */
  target?: StreamInfo
  /** The number of messages that can be read. It is also copied to the facts. */
  available?: number
  /** Where those messages are, for errors: `in stream ORDERS`. */
  where?: string
  /** Called before each run and the warm-up. */
  beforeRun?(): Promise<void>
  /**
   * Called while a measured client makes no progress. A NotFoundError ends the run; after other
   * errors it is called again.
   */
  repair?(): Promise<void>
  /**
   * Finds out which messages of a run the stream still has. Called after each run that was not
   * ended early.
   *
   * @param run `stamp` is the hash in its messages, and `elapsed` the milliseconds since it began
   * @returns `unknown` if the stream cannot be read; undefined if it is not checked
   */
  readStored?(
    run: {stamp: number; elapsed: number},
    signal: AbortSignal,
  ): Promise<StoredMessages | 'unknown' | undefined>
  /** Counts the messages that the consumer has left after a run; undefined if that is unknown. */
  readBacklog?(): Promise<number | undefined>
  close?(): Promise<void>
}

export type SetupContext<Has extends SettingName = never> = {
  plan: SettingsWith<Has>
  /** Uses the connection of the command itself, and not that of a client. */
  api: JetStreamApi
  /** Proves that the user has seen what the benchmark deletes. Requests that delete need it. */
  announcement: Announcement
  reporter: Reporter
}
