// A group is the clients of a benchmark that run in one place: a thread, or an agent on another
// machine. The engine controls all groups through `ClientGroup`, and `LocalGroup` does the work.
// Each of its clients has a `member` (its number and role), a connection, and a `workload` (what it
// does). For each run it gets a `share` (its part of the messages) and a `tally` (its counters).

import {monitorEventLoopDelay} from 'node:perf_hooks'
import {deferred} from '@nats-io/nats-core'
import {CliError, describeError, type ErrorDescription, ExitCode} from '#core/base/errors.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {getLink} from '#core/wire/link.ts'
import {
  assignRoles,
  countPoolMessages,
  createRunOrder,
  estimateScheduledBytes,
  getMeasuredClients,
  limitMessages,
  type RunOrder,
  splitsMessages,
} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {clock, followCoordinatorClock, waitExactlyUntil} from '../measure/clock.ts'
import {INTERVAL_MS, type LatencyIntervals, LatencyRecorder} from '../measure/latency-timeline.ts'
import {type ClientReport, Tally} from '../measure/tally.ts'
import {measureUtilization} from '../measure/utilization.ts'
import type {ClientRole, GroupMember, RunTime} from '../plan/plan.ts'
import {getConnectedUrl} from '../plan/servers.ts'
import {type AgentFacts, type BenchServerFacts, measureServer} from '../result/result.ts'
import type {GroupReport} from '../result/totals.ts'
import {BenchClient, ClientRun, WARM_UP} from '../workload/client.ts'
import {MessagePool, type Workload, type WorkloadFacts} from '../workload/workload.ts'

/** Everything that a group needs to start. It can be sent to another thread. */
export type GroupOptions = {
  plan: BenchmarkPlan
  /** The file of --payload. */
  payload?: Uint8Array
  /** Identifies the benchmark, so that clients recognize its messages among those of others. */
  id: string
  /** What the set-up has found out about the stream or bucket. */
  facts: WorkloadFacts
  /** The clients of this group. */
  members: GroupMember[]
  settings: Settings
  /** For `nats latency`: the server that delivers the messages. */
  receiving?: Settings
  /** The server of the command's own connection. */
  server?: BenchServerFacts
  /** The progress of each client, for all threads of this machine (`sharedCounters`). */
  counters: SharedArrayBuffer
  /** The 8 bytes of a `MessagePool`: how many messages are left for clients that share them. */
  pool: SharedArrayBuffer
}

export type GroupEvents = {
  reporter: Reporter
  failed(client: number, why: ErrorDescription): void
  /** A publisher has finished its run. */
  published(client: number, messages: number): void
}

/** Some clients of a benchmark: in this thread, in another thread, or on an agent. */
export interface ClientGroup {
  readonly members: GroupMember[]
  readonly agent?: AgentFacts
  /** How long a call such as `run` can take to reach the clients. */
  readonly maxOrderDelayMs?: number
  /** Prepares a run, so that no early message of another client is missed. */
  prepare(order: RunOrder): Promise<void>
  run(time: RunTime): Promise<GroupReport>
  /** Tells the subscribers how many messages each publisher has sent, when all are done. */
  reportPublished(messagesByPublisher: Map<number, number>): void
  stop(): void
  close(): Promise<void>
}

/**
 * Prepares a run of groups that share counters and a pool.
 *
 * @param runNumber from 0, or WARM_UP
 * @param shift for agents: by how many milliseconds the coordinator's clock is ahead
 */
export async function prepareAll(
  groups: ClientGroup[],
  options: GroupOptions,
  runNumber: number,
  shift?: number,
): Promise<void> {
  const {plan, facts, members, counters, pool} = options
  const feasiblePlan = limitMessages(plan, facts.available)
  const roles = assignRoles(plan)
  new Float64Array(counters).fill(0)
  new MessagePool(pool).fill(countPoolMessages(feasiblePlan, runNumber, members, roles.length))
  await Promise.all(
    groups.map((group) =>
      group.prepare({...createRunOrder(feasiblePlan, runNumber, roles), shift}),
    ),
  )
}

/** Waits for all groups. If one fails, closes the others and throws its error. */
export async function startAll<C extends ClientGroup>(starting: Promise<C>[]): Promise<C[]> {
  const outcomes = await Promise.allSettled(starting)
  const failed = outcomes.find((outcome) => outcome.status === 'rejected')
  const groups = outcomes.flatMap((outcome) =>
    outcome.status === 'fulfilled' ? [outcome.value] : [],
  )
  if (!failed) return groups

  await Promise.all(groups.map((group) => group.close()))
  throw failed.reason
}

/** What the latencies of a client measure. */
function describeLatency({kind, way}: BenchmarkPlan, role: ClientRole): string {
  // `deliver` is the way of `nats latency`: it receives on another server, without a round trip.
  if (way === 'deliver') return 'delivery'
  const {clients, subscribers} = kinds[kind]
  return (role === subscribers?.role ? subscribers : clients).latencyOf ?? ''
}

/**
 * A client that waits to reconnect sends no message that could fail. Without this check, its run
 * would count as a success although messages of its schedule are missing.
 */
function failIfDisconnectedAndBehind(client: BenchClient, run: ClientRun): void {
  const {number, share, dueMessages, tally, cancelled} = run
  const isBehind = share.rate !== undefined && tally.sent < dueMessages
  if (client.isConnected || number === WARM_UP || cancelled.aborted || !isBehind) return
  throw new CliError('the connection was lost before all messages were sent', {
    exitCode: ExitCode.Partial,
  })
}

/** Undefined if the client is connected to the same server as the command itself. */
async function describeServerIfOther({connection}: BenchClient, {server, settings}: GroupOptions) {
  const isSame =
    server?.id === connection.info?.server_id &&
    server?.url === getConnectedUrl(connection, settings)
  return isSame ? undefined : measureServer(connection, settings)
}

type RunningClient = {member: GroupMember; client: BenchClient; workload: Workload}

/** Clients that run in this thread. Worker threads and agents use this class too. */
export class LocalGroup implements ClientGroup {
  readonly members: GroupMember[]
  private readonly options: GroupOptions
  private readonly events: GroupEvents
  private readonly clients: RunningClient[] = []
  /** The server of client 0, if this group has that client, and the command has another server. */
  private firstClientServer: BenchServerFacts | undefined
  /** `prepare` replaces this and `allPublished` for each run. */
  private cancelRun = new AbortController()
  /** `reportPublished` resolves it with the number of messages of each publisher. */
  private allPublished = deferred<Map<number, number>>()

  private constructor(options: GroupOptions, events: GroupEvents) {
    this.options = options
    this.members = options.members
    this.events = events
  }

  static async start(options: GroupOptions, events: GroupEvents): Promise<LocalGroup> {
    const group = new LocalGroup(options, events)
    const pool = new MessagePool(options.pool)
    const {reporter} = events

    try {
      for (const member of options.members) {
        const client = await BenchClient.open(options.settings, reporter, member.client)
        const workload = await kinds[options.plan.kind]
          .workload({...options, member, client, pool, reporter})
          .catch(async (error) => {
            // The group does not have this client yet, so it would not close it.
            await client.close()
            throw error
          })
        group.clients.push({member, client, workload})
        if (member.client === 0) {
          group.firstClientServer = await describeServerIfOther(client, options)
        }
      }

      // The server must have the subscriptions before anything is sent.
      await Promise.all(group.clients.map(({client}) => client.connection.flush()))
      return group
    } catch (error) {
      await group.close()
      throw error
    }
  }

  async prepare({number, shares, shift}: RunOrder): Promise<void> {
    if (shift !== undefined) followCoordinatorClock(shift)
    this.cancelRun = new AbortController()
    const cancelled = this.cancelRun.signal
    this.allPublished = deferred()
    const {allPublished: published} = this

    const counters = new Float64Array(this.options.counters)
    const preparing = this.clients.map(({member, client, workload}) => {
      const tally = new Tally(counters, member.client)
      // If there are fewer messages than clients, the last clients have none.
      const share = shares[member.client] ?? {first: 0, count: 0}
      // The workload reads the run from its client when a message arrives.
      client.run = new ClientRun({tally, share, number, cancelled, published})
      client.run.scheduledBandwidth = estimateScheduledBytes(this.options.plan, share)
      return workload.prepare?.(client.run)
    })
    await Promise.all(preparing)
  }

  async run(time: RunTime): Promise<GroupReport> {
    const eventLoopDelay = monitorEventLoopDelay({resolution: 10})
    await waitExactlyUntil(time.start, this.cancelRun.signal)
    eventLoopDelay.enable()
    const readUtilization = measureUtilization()
    const readLatencies = this.recordLatencies(time.start)
    const reportBuilders = await Promise.all(
      this.clients.map((client) => this.runClient(client, time)),
    )
    eventLoopDelay.disable()

    const utilization = readUtilization()
    const delayP99Ms = eventLoopDelay.percentile(99) / 1e6
    const latencies = readLatencies()

    // Summarizing latencies takes a while, which would delay other clients of this thread.
    const clients = reportBuilders.map((build) => build())
    const load = {utilization, delay_p99: Number.isFinite(delayP99Ms) ? delayP99Ms : 0}
    return {clients, load, latencies, server: this.firstClientServer}
  }

  /**
   * Records the latencies of the measured clients for each interval of the run. Returns a function
   * that ends the recording, and returns the intervals.
   */
  private recordLatencies(start: number): () => LatencyIntervals {
    const recorder = new LatencyRecorder()
    const {role} = getMeasuredClients(this.options.plan.kind)
    const clientLatencies = this.clients
      .filter(({member}) => member.role === role)
      .map(({client}) => client.currentRun.tally.latencies)
    for (const latencies of clientLatencies) latencies.timeline = recorder

    let sampledAt = start
    const sample = () => {
      for (const latencies of clientLatencies) latencies.flush()
      const now = clock()
      const middleSinceStart = (sampledAt + now) / 2 - start
      recorder.assignToIntervals(middleSinceStart, now - sampledAt)
      sampledAt = now
    }
    const timer = setInterval(sample, INTERVAL_MS).unref()
    return () => {
      clearInterval(timer)
      sample()
      return recorder.intervals
    }
  }

  /** Does the work of a client in a run. Returns the function that builds its report. */
  private async runClient(
    {member, client, workload}: RunningClient,
    time: RunTime,
  ): Promise<() => ClientReport> {
    const {plan} = this.options
    const run = client.currentRun
    const {tally, cancelled} = run
    const reconnectsBefore = client.reconnects
    const server = client.connection.info?.server_name
    const rtt = getLink(client.connection).roundTrip
    let failure: ErrorDescription | undefined
    run.begin(time, plan.clients)

    try {
      // The run may have been cancelled before its start.
      if (!cancelled.aborted) await Promise.race([workload.work(run), client.failed])
      // After a failure, `client.run` stays set, because `work` may still be using it.
      client.run = undefined
      failIfDisconnectedAndBehind(client, run)
    } catch (error) {
      failure = describeError(error)
      this.events.failed(member.client, failure)
    }

    const isSender = splitsMessages(plan, member.role)
    // The time after the last message counts if the client was waiting to reconnect, or sleeping.
    const wasWaiting = !client.isConnected || (isSender && Boolean(plan.sleep))
    const unsent = run.finish(wasWaiting)
    if (member.role === 'publisher') this.events.published(member.client, tally.messages)
    const reconnects = client.reconnects - reconnectsBefore
    const latencyOf = describeLatency(plan, member.role)
    return () => ({
      ...tally.report(member, latencyOf, reconnects),
      ...(isSender && tally.summarizeSending(run.dueMessages)),
      unsent,
      server,
      rtt,
      quickest_answer: tally.quickestAnswer,
      failure,
    })
  }

  reportPublished(messagesByPublisher: Map<number, number>): void {
    this.allPublished.resolve(messagesByPublisher)
  }

  stop(): void {
    this.cancelRun.abort()
  }

  async close(): Promise<void> {
    await Promise.all(
      this.clients.splice(0).map(async ({client, workload}) => {
        await workload.close?.()
        await client.close()
      }),
    )
  }
}
