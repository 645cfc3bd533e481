// The types of a result, and the functions that collect its facts about the machine and the server.
// Results are saved as JSON, and later versions read them, so their fields must keep their names.

import {arch, availableParallelism, cpus, loadavg, platform, totalmem} from 'node:os'
import type {NatsConnection} from '@nats-io/nats-core'
import {flushWithin} from '#core/connection/flush.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {getSecurity} from '#core/wire/internals.ts'
import type {BenchmarkPlan} from '../kinds/index.ts'
import type {DeliveryCheck} from '../measure/delivery/check.ts'
import type {LatencyTimeline} from '../measure/latency-timeline.ts'
import type {Totals} from '../measure/tally.ts'
import type {ClientRole} from '../plan/plan.ts'
import {getConnectedUrl} from '../plan/servers.ts'

/**
 * The result of a benchmark: the JSON that `--json` prints and all reports use (docs/reference/output.md).
 */
export type BenchmarkResult = {
  format: 'nats-bench/1'
  /** A nuid. */
  id: string
  /** ISO 8601 */
  started: string
  /** The command line without global flags; missing in results of older versions. */
  command?: string
  /** In a plan file, the stage and the job. */
  name?: string
  plan: BenchmarkPlan
  environment: Environment
  /** The server of the first client. */
  server: BenchServerFacts
  /** The server for receiving, if it is another one. */
  receiver?: BenchServerFacts
  /** Describes what is timed. */
  timed: string
  /** The configuration on the server. */
  stream?: StreamConfig
  /** The name of the server that led the stream or bucket before the first run. */
  leader?: string
  /** If false, `lost` is 0 and says nothing. Missing in results of older versions. */
  loss_measured?: boolean
  /** One for each `--repeat`. */
  runs: Run[]
  /** Messages per second over all runs. */
  rate: Spread
  /** Reasons to doubt the result, for example a CPU-bound client. */
  warnings: string[]
  /** Some planned work was not measured, for example after an interruption. */
  incomplete?: boolean
  agents?: AgentFacts[]
  /** One for each --assert. */
  assertions?: AssertionResult[]
  /** With --find-rate: messages per second; 0 if no step passed. `runs` has the run at this rate. */
  highest_rate?: number
  /** What kept --find-rate from a higher rate. */
  limit?: RateLimit
  /** If its steps contradict each other: the highest rate is somewhere in this range. */
  unsteady?: RateRange
  /** The steps of --find-rate, in their order. */
  steps?: RateStep[]
}

// `found` is the measured value, and `wanted` the threshold, both in the unit of the figure. For an
// assertion such as `rate >= 0.95x`, `ratio` is `found` divided by the value in the first result.
export type AssertionResult = {
  assertion: string
  held: boolean
  found?: number
  wanted?: number
  ratio?: number
}

/** What a comparison has found. Its warnings replace those of the results. */
export type ComparisonFindings = {warnings?: string[]; assertions?: {text: string; held: boolean}[]}

export type RateLimit = {
  /** `system`: the servers or the network did not keep up. */
  by: 'assertion' | 'errors' | 'system' | 'client' | 'ceiling' | 'interruption'
  /** `p99 < 20ms: 31.5ms` */
  reason: string
  /** The rate that failed, in the limit of a result. */
  wanted_rate?: number
}

export type RateStep = {
  /** Messages per second that were scheduled, and that were reached. */
  wanted_rate: number
  rate: number
  seconds: number
  /** Microseconds. */
  p50?: number
  p99?: number
  /** Whether its backlog grew. Missing in results of older versions. */
  overloaded?: boolean
  passed: boolean
  /** Why it did not pass. */
  limit?: RateLimit
}

/** Messages per second. */
export type RateRange = {min: number; max: number}

export type Spread = {min: number; median: number; max: number}

export type Environment = {
  /** Of this program. */
  nats: string
  node: string
  /** Only for the executable, where `node` is the version that Bun is compatible with. */
  bun?: string
  platform: string
  arch: string
  cpu: string
  cpus: number
  /** Bytes. */
  memory: number
  /** Average load of the last minute at the start; 0 if the system has none. */
  load: number
  /** Threads for clients. */
  threads: number
}

export type BenchServerFacts = {
  name: string
  id: string
  version: string
  cluster?: string
  url: string
  jetstream: boolean
  tls: boolean
  max_payload: number
  /** Milliseconds, the best of several. */
  rtt: number
}

export type ClientResult = Totals & {
  /** From 1. */
  client: number
  role: ClientRole
  /** The host of its agent. */
  agent?: string
  /** The name of its server at the start of the run. Missing in results of older versions. */
  server?: string
  /** The shortest round trip to that server, in milliseconds. */
  rtt?: number
  /** With a rate and one message at a time: milliseconds from sending to the answer, at least. */
  quickest_answer?: number
}

/** One run. For `pubsub`, the totals are those of the subscribers. */
export type Run = Totals & {
  started: string
  /** The target rate. */
  wanted_rate?: number
  /** Totals of the publishers of `pubsub`. */
  publishers?: Totals
  /** Only for `js pubsub`. */
  delivery?: DeliveryCheck
  /** For `js consume` and `js fetch`: the pending and unacknowledged messages at the end. */
  backlog?: number
  clients: ClientResult[]
  timeline: Timeline
  /** Missing without latencies, and in results of older versions. */
  latency_timeline?: LatencyTimeline
  /** With a rate: whether later messages waited longer than earlier ones. Missing if not measured. */
  backlog_grew?: boolean
  client_load: ClientLoad
  interrupted?: boolean
}

/** The progress of all measured clients. */
export type Timeline = {interval_ms: number; messages: number[]}

/** How busy the client threads were. */
export type ClientLoad = {
  /** Event loop utilization of the busiest thread, up to 1. */
  utilization: number
  /** Event-loop delay in milliseconds, of the worst thread. */
  delay_p99: number
}

export type AgentFacts = {
  host: string
  id: string
  /** How far its time of day is ahead of the coordinator's, in milliseconds. */
  clock_offset: number
  /** Maximum error of the synchronization with the coordinator's clock, in milliseconds. */
  uncertainty: number
  /** From 1. */
  clients: number[]
  /** How late it received the command to start, in the worst run, in milliseconds. */
  late?: number
  /** Why the agent was lost. Its unreported messages are not counted. */
  lost?: string
  environment: Environment
}

const ROUND_TRIPS = 5

/**
 * The client machine.
 *
 * @param version of this program
 */
export function describeEnvironment(version: string, threads: number): Environment {
  const all = cpus()
  return {
    nats: version,
    node: process.version,
    bun: process.versions.bun,
    platform: platform(),
    arch: arch(),
    cpu: all[0]?.model.trim() ?? '',
    cpus: availableParallelism(),
    memory: totalmem(),
    load: loadavg()[0]!,
    threads,
  }
}

/** Returns the facts in the INFO of the connected server, and measures the round trip to it. */
export async function measureServer(
  connection: NatsConnection,
  settings: Settings,
): Promise<BenchServerFacts> {
  let rtt = Infinity
  for (let i = 0; i < ROUND_TRIPS; i++) {
    const started = performance.now()
    await flushWithin(connection, settings.timeout.value)
    rtt = Math.min(rtt, performance.now() - started)
  }

  const info = connection.info! as typeof connection.info & {
    cluster?: string
    jetstream?: boolean
    server_name?: string
  }

  return {
    name: info.server_name ?? '',
    id: info.server_id,
    version: info.version,
    cluster: info.cluster,
    url: getConnectedUrl(connection, settings),
    jetstream: info.jetstream === true,
    tls: getSecurity(connection) !== undefined,
    max_payload: info.max_payload,
    rtt,
  }
}
