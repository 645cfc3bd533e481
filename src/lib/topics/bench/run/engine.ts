// Runs one benchmark: sets up its stream, connects its clients, and does the warm-up and the runs.
// The clients work in groups: in this thread, in worker threads, or on agents (other machines).
//
// The folders of bench/ are stages. Each imports only from those above it:
//   plan/      what to run: settings and flags
//   measure/   counting and timing, in shared memory, so that reading interrupts no client
//   workload/  what one client does; it frames messages once, and needs no promise for each
//   setup/     streams, buckets and consumers
//   kinds/     one object for each benchmark
//   result/    totals, figures and assertions
//   report/    text, files and comparisons
//   run/       this engine, threads, agents, and the search of --find-rate
//   commands/  command lines and plan files

import {type NatsConnection, nuid} from '@nats-io/nats-core'
import {type CliError, describeError, NotFoundError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {maxOfList} from '#core/base/integers.ts'
import {waitAtMost} from '#core/base/timer.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {getLink} from '#core/wire/link.ts'
import {assignRoles, getMeasuredClients, getRunDuration} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {clock, sleep} from '../measure/clock.ts'
import {sharedCounters} from '../measure/tally.ts'
import type {GroupMember} from '../plan/plan.ts'
import {maskHeaders} from '../plan/plan.ts'
import {type EarlyEnd, findFailure, findMessageShortage, isIncomplete} from '../result/failure.ts'
import {
  type AgentFacts,
  type BenchmarkResult,
  type BenchServerFacts,
  describeEnvironment,
  measureServer,
  type RateStep,
  type Run,
} from '../result/result.ts'
import {TimelineRecorder} from '../result/timeline.ts'
import {combineRun, isLossMeasured, sum, toSpread} from '../result/totals.ts'
import {listWarnings} from '../result/warnings.ts'
import {WARM_UP} from '../workload/client.ts'
import {toRunHash} from '../workload/messages.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'
import type {Agents} from './agent/agents.ts'
import {
  type ClientGroup,
  type GroupEvents,
  type GroupOptions,
  LocalGroup,
  prepareAll,
} from './client-group.ts'
import {startOnThisMachine} from './threads.ts'

/** The time between the order to run and the start of the run, so that all threads are ready. */
const START_DELAY_MS = 50
const START_DELAY_IN_THIS_THREAD_MS = 2
const CHECK_INTERVAL_MS = 50
const REPAIR_INTERVAL_MS = 250
/** How long the result of a stopped benchmark waits for the server, whatever --timeout is. */
const STOPPED_WAIT_MS = 5000
/** How long a stopped benchmark waits for the server to report the backlog of its consumer. */
const STOPPED_BACKLOG_WAIT_MS = 1000
/**
 * A subscriber waits this many times longer for its first message: the publisher is started
 * separately.
 */
const FIRST_MESSAGE_WAIT_FACTOR = 10

export type EngineEnvironment = {
  settings: Settings
  version: string
  /** The command line, for reports. */
  command: string
  connection: NatsConnection
  api: JetStreamApi
  /** The server that delivers the messages, if they are not published to the same server. */
  receiving?: {settings: Settings; connection: NatsConnection}
  /** Without agents, the clients run in this process. */
  agents?: Agents
  reporter: Reporter
  observer?: BenchmarkObserver
  /** Ends the benchmark early, with a result. */
  signal: AbortSignal
}

/** The environment, after the user has learned what the benchmarks delete. */
export type ConfirmedEnvironment = EngineEnvironment & {announcement: Announcement}

export type BenchmarkObserver = {
  /** All clients are connected. With --find-rate, this is called for each step. */
  clientsConnected?(agents: AgentFacts[], stream: WorkloadSetup['stream']): void
  /** A run begins. It has a number from 0, or WARM_UP. */
  runBegins?(run: number, plan: BenchmarkPlan): void
  /** Called several times per second with the total and the milliseconds since the start. */
  progress?(messages: number, elapsed: number): void
  runEnds?(): void
  /** A step of --find-rate has ended; the first is number 1. */
  stepEnded?(step: RateStep, number: number): void
}

/** A benchmark to run. */
export type Task = {
  plan: BenchmarkPlan
  /** The file of --payload. */
  payload?: Uint8Array
  /** The flags and the subject, for agents. */
  words: string[]
}

/** A result, and the error if the benchmark counts as failed. */
export type BenchmarkOutcome = {result: BenchmarkResult; failure?: CliError}

/**
 * Returns the start time of a run.
 *
 * @param minDelayMs how long the order to start can take to reach all clients
 */
export type ScheduleRun = (minDelayMs: number) => Promise<number>

/**
 * Runs one benchmark. Errors before the clients start are thrown, later ones are part of the
 * outcome.
 *
 * @param schedule chooses the start time of each run, so that several benchmarks can start at the
 *   same time
 */
export async function runBench(
  task: Task,
  env: ConfirmedEnvironment,
  schedule: ScheduleRun = async (minDelayMs) => clock() + minDelayMs,
): Promise<BenchmarkOutcome> {
  const {plan} = task
  const {settings, connection, api, announcement, reporter, version, command, receiving} = env
  await env.agents?.find()
  const context = {plan, api, announcement, reporter}
  const setup: WorkloadSetup = (await kinds[plan.kind].setUp?.(context)) ?? {facts: {}}
  const hintIfStreamWasFull = await checkTargetCapacity(context, setup)

  await using bench = new RunningBenchmark(task, env, setup, schedule)
  const started = new Date().toISOString()
  const server = await measureServer(connection, settings)
  const receiver = receiving && (await measureServer(receiving.connection, receiving.settings))
  await bench.connectClients(server)
  const runs = await bench.runAll()
  const {earlyEnd, agents} = bench
  // Each group is a thread of this process, or an agent.
  const localThreads = bench.groups.length - agents.length

  const result: BenchmarkResult = {
    format: 'nats-bench/1',
    id: bench.id,
    started,
    command,
    plan: maskHeaders(withDedupWindow(plan, setup)),
    environment: describeEnvironment(version, localThreads),
    server: bench.firstClientServer ?? server,
    receiver,
    timed: kinds[plan.kind].timingDescription,
    stream: setup.stream,
    leader: setup.leader,
    loss_measured: isLossMeasured({plan, runs}),
    runs,
    rate: toSpread(runs.length > 0 ? runs.map(({rate}) => rate) : [0]),
    warnings: listWarnings(plan, runs, agents),
    incomplete: isIncomplete(plan, earlyEnd) || bench.hasLostAgent || undefined,
    agents: env.agents && agents,
  }
  const failure = findFailure(result, earlyEnd)
  if (failure) failure.hint ??= hintIfStreamWasFull?.(runs)
  return {result, failure}
}

/**
 * Warns if a benchmark will overfill the stream that it writes to, its target.
 *
 * @returns a function that gives a hint after the runs, if the stream was full
 */
async function checkTargetCapacity(
  context: SetupContext & {plan: BenchmarkPlan},
  {target, close}: WorkloadSetup,
) {
  if (!target) return undefined
  const {checkCapacity, explainOverfill} = await import('./preflight/capacity.ts')
  await checkCapacity(context, target).catch(async (error) => {
    await close?.()
    throw error
  })
  return (runs: Run[]) => explainOverfill(context.plan, target, runs)
}

/**
 * Adds the duplicate window of a created stream, which the server chooses without --dedupwindow.
 */
function withDedupWindow(plan: BenchmarkPlan, {stream}: WorkloadSetup): BenchmarkPlan {
  if (!plan.stream?.create || !stream) return plan
  return {...plan, stream: {...plan.stream, dedupWindow: Number(stream.duplicate_window)}}
}

/**
 * The clients of a benchmark and their runs. A failed client, an interruption, a lack of progress
 * and a failed repair can each call `stop` at any time. The first reason counts: the groups then
 * end the current run and report what they have, and no further run begins.
 */
class RunningBenchmark {
  readonly id = nuid.next()
  groups: ClientGroup[] = []
  /** The reason of the first `stop`, or that the stream had too few messages to read. */
  earlyEnd: EarlyEnd | undefined
  /** The server of the first client, if the command's own connection has another one. */
  firstClientServer: BenchServerFacts | undefined
  /** The `clock()` of the first `stop`. */
  private stoppedAt: number | undefined
  private readonly agentWords: string[]
  private readonly env: ConfirmedEnvironment
  private readonly setup: WorkloadSetup
  private readonly schedule: ScheduleRun
  private readonly groupOptions: GroupOptions
  /** The number of messages of each publisher that has finished the current run, by client. */
  private publishedByClient = new Map<number, number>()

  constructor(task: Task, env: ConfirmedEnvironment, setup: WorkloadSetup, schedule: ScheduleRun) {
    const {plan, payload, words} = task
    const members = assignRoles(plan).map((role, client) => ({client, role}))
    const mayUseSeveralServers = env.agents !== undefined || env.settings.server.value.length > 1
    this.agentWords = words
    this.env = env
    this.setup = setup
    this.schedule = schedule

    this.groupOptions = {
      plan,
      payload,
      id: this.id,
      members,
      settings: env.settings,
      receiving: env.receiving?.settings,
      facts: {...setup.facts, available: setup.available, isSpread: mayUseSeveralServers},
      counters: sharedCounters(members.length),
      pool: new SharedArrayBuffer(8),
    }
  }

  get agents(): AgentFacts[] {
    return this.groups.flatMap(({agent}) => agent ?? [])
  }

  get hasLostAgent(): boolean {
    return this.agents.some(({lost}) => lost !== undefined)
  }

  async connectClients(server: BenchServerFacts): Promise<void> {
    const {groupOptions, agentWords, env} = this
    groupOptions.server = server
    const {reporter, agents, observer} = env
    const events: GroupEvents = {
      reporter,
      failed: (_client, failed) => this.stop({failed}),
      published: (client, messages) => {
        this.publishedByClient.set(client, messages)
        this.informSubscribersIfAllPublished()
      },
    }

    const onAgentLost = ({host, lost}: AgentFacts) => {
      reporter.inform(`Agent ${host} was lost: ${lost}`)
      this.informSubscribersIfAllPublished()
    }

    this.groups = await (agents
      ? agents.start(agentWords, groupOptions, {...events, lost: onAgentLost})
      : startOnThisMachine(groupOptions, events))
    observer?.clientsConnected?.(this.agents, this.setup.stream)
  }

  async runAll(): Promise<Run[]> {
    const {warmup, repeat} = this.groupOptions.plan
    if (warmup) await this.runOnce(WARM_UP)

    const runs: Run[] = []
    for (let i = 0; i < repeat && !this.earlyEnd && !this.hasLostAgent; i++) {
      runs.push(await this.runOnce(i))
    }

    this.earlyEnd ??= findMessageShortage(this.groupOptions.plan, this.setup, runs)
    return runs
  }

  /** @param runNumber from 0, or WARM_UP */
  private async runOnce(runNumber: number): Promise<Run> {
    const {groupOptions, groups, env} = this
    const {plan} = groupOptions
    await this.setup.beforeRun?.()
    this.publishedByClient = new Map()
    await prepareAll(groups, groupOptions, runNumber)

    const isAllInThisThread = groups.every((group) => group instanceof LocalGroup)
    const minDelayMs = isAllInThisThread
      ? START_DELAY_IN_THIS_THREAD_MS
      : START_DELAY_MS + maxOfList(groups.map((group) => group.maxOrderDelayMs ?? 0))
    const start = await this.schedule(minDelayMs)
    const started = new Date(Date.now() + start - clock()).toISOString()
    const running = Promise.all(
      groups.map((group) => group.run({start, duration: getRunDuration(plan, runNumber)})),
    )
    env.observer?.runBegins?.(runNumber, plan)

    const timeline = await this.watch(running, start)
    const reports = await running
    this.firstClientServer ??= reports.find(({server}) => server)?.server
    env.observer?.runEnds?.()
    const interrupted = this.earlyEnd?.interrupted ? true : undefined
    // The stamp in the bodies tells the messages of this run from others in the stream.
    const storedRun = {stamp: toRunHash(groupOptions.id, runNumber), elapsed: clock() - start}
    const shouldReadStored = runNumber !== WARM_UP && !this.earlyEnd
    const stored = shouldReadStored
      ? await this.setup.readStored?.(storedRun, env.signal)
      : undefined
    const backlog = await this.readBacklog()
    const combined = combineRun(plan, reports, this.agents, stored)
    return {started, ...combined, backlog, timeline, interrupted}
  }

  /** After an early end, the server may not respond, so the wait is short then. */
  private readBacklog(): Promise<number | undefined> | undefined {
    const reading = this.setup.readBacklog?.()
    return reading && this.earlyEnd ? waitAtMost(STOPPED_BACKLOG_WAIT_MS, reading) : reading
  }

  /**
   * Samples the progress of a run, and stops it when it is interrupted or nothing happens any more.
   */
  private async watch(running: Promise<unknown>, start: number): Promise<Run['timeline']> {
    const {signal, observer} = this.env
    const {plan, members} = this.groupOptions
    const counters = new Float64Array(this.groupOptions.counters)
    const timeline = new TimelineRecorder()
    const finished = new AbortController()
    const finish = () => finished.abort()
    running.then(finish, finish)

    const interrupt = () => this.stop({interrupted: signal.reason})
    if (signal.aborted) interrupt()
    signal.addEventListener('abort', interrupt, {once: true})

    const measuredMembers = members.filter(({role}) => role === getMeasuredClients(plan.kind).role)
    // A counter has a fraction while a large message is on its way, so that the run is not idle.
    const countDone = () => sum(measuredMembers.map(({client}) => Math.floor(counters[client]!)))
    const repairing = this.repairWhenStalled(measuredMembers, finished.signal)
    // The sum of all messages and errors when it last changed, and that time.
    let lastActivity: number | undefined
    let activeAt = Math.max(start, clock())

    while (!finished.signal.aborted) {
      const now = clock()
      if (now > start) {
        const done = countDone()
        timeline.sample(now - start, done)
        observer?.progress?.(done, now - start)
      }

      const activity = counters.reduce((total, count) => total + count, 0)
      if (activity === lastActivity) {
        this.stopIfIdle(now - activeAt, activity > 0)
      } else {
        lastActivity = activity
        activeAt = Math.max(start, now)
      }

      await sleep(CHECK_INTERVAL_MS, finished.signal)
    }

    timeline.sample(clock() - start, countDone())
    signal.removeEventListener('abort', interrupt)
    await this.finishesInTime(repairing)
    return timeline.timeline
  }

  /**
   * Lets the set-up create a lost stream or consumer again, whenever a measured client has made no
   * progress. Errors other than NotFoundError can be temporary, so the next round tries again.
   */
  private async repairWhenStalled(
    measuredMembers: GroupMember[],
    finished: AbortSignal,
  ): Promise<void> {
    const {repair} = this.setup
    const counters = new Float64Array(this.groupOptions.counters)
    while (repair && !this.earlyEnd) {
      const before = counters.slice()
      await sleep(REPAIR_INTERVAL_MS, finished)
      if (finished.aborted) return
      if (measuredMembers.every(({client}) => counters[client] !== before[client])) continue

      await repair().catch((error) => {
        if (error instanceof NotFoundError) this.stop({failed: describeError(error)})
      })
    }
  }

  /**
   * Stops the run after --idle-timeout without progress. After the shorter --timeout, it tells the
   * user why the benchmark still waits.
   *
   * @param hasMadeProgress whether any client has made progress in this run
   */
  private stopIfIdle(idleMs: number, hasMadeProgress: boolean): void {
    const {kind, idleTimeout, rate, sleep: pause = 0} = this.groupOptions.plan
    const {isEndless, waitsForFirst: waitsForOtherPublisher} = kinds[kind]
    if (isEndless || this.earlyEnd) return

    const link = getLink(this.env.connection)
    // With --sleep or a low rate, nothing happens between two messages.
    const plannedPauseMs = 2 * Math.max(pause, rate ? 1000 / rate : 0)
    const factor = waitsForOtherPublisher && !hasMadeProgress ? FIRST_MESSAGE_WAIT_FACTOR : 1
    const maxIdleMs = factor * idleTimeout + plannedPauseMs
    if (idleMs > maxIdleMs) {
      this.stop({idle: goDuration(Math.round(maxIdleMs))})
    } else if (idleMs > link.timeout + plannedPauseMs && !waitsForOtherPublisher) {
      link.explainDelay(`a benchmark waits up to ${goDuration(idleTimeout)} (--idle-timeout)`)
    }
  }

  /** The publishers on a lost agent count as done. */
  private informSubscribersIfAllPublished(): void {
    const {plan, members} = this.groupOptions
    if (plan.subscribers === undefined) return

    const lostMembers = new Set(
      this.groups.flatMap(({agent, members}) => (agent?.lost === undefined ? [] : members)),
    )
    const publishers = members.filter(
      (member) => member.role === 'publisher' && !lostMembers.has(member),
    )
    if (!publishers.every(({client}) => this.publishedByClient.has(client))) return
    for (const group of this.groups) group.reportPublished(this.publishedByClient)
  }

  private stop(earlyEnd: EarlyEnd): void {
    if (this.earlyEnd) return
    this.earlyEnd = earlyEnd
    this.stoppedAt = clock()
    for (const group of this.groups) group.stop()
  }

  /**
   * Waits for work on the server. After a `stop`, it waits only until STOPPED_WAIT_MS have passed,
   * and returns false for a timeout or an error, so that the benchmark still gets its result.
   */
  private async finishesInTime(work: Promise<void>): Promise<boolean> {
    const finished = work.then(() => true)
    if (this.stoppedAt === undefined) return finished

    const left = Math.max(0, this.stoppedAt + STOPPED_WAIT_MS - clock())
    return (await ifSuccessful(waitAtMost(left, finished), false)) ?? false
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.groups.map((group) => group.close()))
    const closing = this.setup.close?.()
    if (closing && !(await this.finishesInTime(closing))) {
      this.env.reporter.inform("The benchmark's consumers may be left on the server")
    }
  }
}
