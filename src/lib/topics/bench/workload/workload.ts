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

/** Facts about a stream or bucket, which the setup of a kind collects for its workloads. */
export type WorkloadFacts = {
  /** The number of messages that can be read. */
  available?: number
  /** Sequences of the first and last message, and the number of messages on the subjects. */
  first?: number
  last?: number
  messages?: number
  /** Whether sequences are missing. */
  gaps?: boolean
  /** Whether the stream allows direct gets (ADR-31). */
  direct?: boolean
  /** The number of keys or objects. */
  values?: number
  consumer?: ConsumerConfig
  /** The time of the stream's leader minus `clock()`, in milliseconds. Server 2.9 has no time. */
  serverOffset?: number
  /** The retention policy of the stream. */
  retention?: string
  /** Whether the clients may be on different servers. */
  isSpread?: boolean
}

export type WorkloadOptions<Has extends SettingName = never> = {
  plan: SettingsWith<Has>
  /** The file of --payload. */
  payload?: Uint8Array
  client: BenchClient
  receiving?: Settings
  member: GroupMember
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
  /** Resolves when the client has done its share, or the run is over. */
  work(run: ClientRun): Promise<void>
  close?(): Promise<void>
}

const CHECK_INTERVAL_MS = 50

/** Waits for `work`, and calls `check` regularly until then. */
export async function withPeriodicCheck(check: () => void, work: Promise<unknown>): Promise<void> {
  const timer = setCheckInterval(check, CHECK_INTERVAL_MS)
  try {
    await work
  } finally {
    clearInterval(timer)
  }
}

/** Returns a check that only runs while connected, and learns whether the connection is new. */
export function guardWithConnection(
  client: BenchClient,
  check: (isNew: boolean) => void,
): () => void {
  let {reconnects} = client
  return () => {
    if (!client.run || !client.isConnected) return
    check(client.reconnects !== reconnects)
    reconnects = client.reconnects
  }
}

/**
 * The number of messages that clients share, also in several threads. A client takes some of them,
 * and gives back those that it did not receive.
 */
export class MessagePool {
  private readonly left: BigInt64Array

  /** @param memory 8 bytes */
  constructor(memory: SharedArrayBuffer) {
    this.left = new BigInt64Array(memory)
  }

  fill(count: number): void {
    Atomics.store(this.left, 0, BigInt(Math.min(count, Number.MAX_SAFE_INTEGER)))
  }

  /**
   * Takes up to `wanted` messages, but only a fair share of the remaining ones. Returns their
   * number.
   */
  take(wanted: number, clients = 1): number {
    const left = Number(Atomics.load(this.left, 0))
    const most = Math.min(wanted, Math.max(1, Math.ceil(left / clients)))
    const before = Number(Atomics.sub(this.left, 0, BigInt(most)))
    const taken = Math.max(0, Math.min(most, before))
    if (taken < most) this.giveBack(most - taken)
    return taken
  }

  giveBack(count: number): void {
    Atomics.add(this.left, 0, BigInt(count))
  }

  get isEmpty(): boolean {
    return Atomics.load(this.left, 0) <= 0n
  }
}

/** The stream or bucket of a benchmark, which is prepared before the clients start. */
export type WorkloadSetup = {
  facts: WorkloadFacts
  stream?: StreamConfig
  /** The name of the server that leads the stream. */
  leader?: string
  /** The stream or bucket that the benchmark writes to, before --purge. */
  target?: StreamInfo
  /**
   * The number of messages that can be read, and where they are, for errors: `in stream ORDERS`.
   */
  available?: number
  where?: string
  /** Called before each run and the warm-up. */
  beforeRun?(): Promise<void>
  /**
   * Called while a measured client makes no progress. A NotFoundError ends the run; after other
   * errors it is called again.
   */
  repair?(): Promise<void>
  /**
   * Called after each run that was not ended early.
   *
   * @param elapsed milliseconds since the run began
   * @returns `unknown` if the stream cannot be read
   */
  readStored?(
    run: {stamp: number; elapsed: number},
    signal: AbortSignal,
  ): Promise<StoredMessages | 'unknown' | undefined>
  /** Called after each run; undefined if the consumer cannot be read. */
  readBacklog?(): Promise<number | undefined>
  close?(): Promise<void>
}

export type SetupContext<Has extends SettingName = never> = {
  plan: SettingsWith<Has>
  /** Uses the connection of the coordinator. */
  api: JetStreamApi
  /** Covers the stream or bucket of the plan. */
  announcement: Announcement
  reporter: Reporter
}
