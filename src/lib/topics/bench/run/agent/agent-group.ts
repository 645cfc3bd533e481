// An agent is a process on another machine that runs clients for this command, the coordinator. A
// job is the part of one benchmark that one agent runs. An AgentGroup is the coordinator's side of
// a job: it sends orders, and waits for their answers. The orders are `gather` (connect the
// clients), then for each run `arm` (prepare it) and `run`, and at last `close`. During a run,
// `conclude` tells subscribers how many messages were published, and `stop` ends the run early.
// Clocks are compared before each run, so that all agents start together.

import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {maxOfList} from '#core/base/integers.ts'
import type {RunOrder} from '../../kinds/client-shares.ts'
import {machineClock} from '../../measure/clock.ts'
import type {RunTime} from '../../plan/plan.ts'
import type {AgentFacts, Environment} from '../../result/result.ts'
import type {GroupReport} from '../../result/totals.ts'
import type {ClientGroup, GroupEvents, GroupOptions} from '../client-group.ts'
import {RemoteGroup} from '../remote-group.ts'
import {Channel, type FromAgent, jobSubjects, type ToAgent} from './channel.ts'

const ROUND_TRIPS = 10

export type AgentEvents = GroupEvents & {lost(agent: AgentFacts): void}

type AcceptedAgent = {id: string; host: string; environment: Environment}

type AgentGroupOptions = {connection: NatsConnection; events: AgentEvents; signal: AbortSignal}

/** The answers and events that `receive` passes on to `RemoteGroup.handle`. */
const HANDLED_BY_REMOTE_GROUP = [
  'ready',
  'armed',
  'clock',
  'report',
  'closed',
  'warn',
  'failed',
  'published',
]

export class AgentGroup extends RemoteGroup<ToAgent> implements ClientGroup {
  /** For the result. The comparisons of clocks, the reports and a loss of the agent update it. */
  readonly agent: AgentFacts
  /** Twice the slowest round trip of the last `synchronize`, to have a margin. */
  maxOrderDelayMs = 0
  private readonly onLost: AgentEvents['lost']
  private readonly channel: Channel
  /** Memory that the engine watches for progress. The agent's `progress` and `report` set it. */
  private readonly messagesByClient: Float64Array
  /** How far the coordinator's monotonic clock is ahead of the agent's. */
  private coordinatorAheadMs = 0
  private isRunStopped = false

  private constructor(
    jobId: string,
    agent: AcceptedAgent,
    groupOptions: GroupOptions,
    options: AgentGroupOptions,
  ) {
    const {host, id, environment} = agent
    const {members, counters} = groupOptions
    const {connection, events} = options
    super(members, {
      ...events,
      reporter: events.reporter.withPrefix(`Agent ${host}: `),
    })

    const clientNumbersFromOne = members.map(({client}) => client + 1)
    this.agent = {
      host,
      id,
      clock_offset: 0,
      uncertainty: 0,
      clients: clientNumbersFromOne,
      environment,
    }
    this.onLost = events.lost
    this.messagesByClient = new Float64Array(counters)

    const {agent: to, coordinator: from} = jobSubjects(jobId, id)
    const receive = (message: unknown) => this.receive(message as FromAgent)
    this.channel = new Channel(
      connection,
      {to, from},
      {message: receive, lost: (why) => this.markLost(why)},
    )
  }

  /**
   * Connects the clients of an agent that accepted a job.
   *
   * @throws CliError if the agent fails or is lost; the reason of the signal
   */
  static async start(
    jobId: string,
    agent: AcceptedAgent,
    groupOptions: GroupOptions,
    options: AgentGroupOptions,
  ) {
    const group = new AgentGroup(jobId, agent, groupOptions, options)
    const {signal} = options
    const interrupt = () => group.fail(signal.reason)
    signal.addEventListener('abort', interrupt)

    try {
      const {id, facts, payload} = groupOptions
      await group.waitForAnswer('ready', {
        say: 'gather',
        id,
        facts,
        payload: payload && Buffer.from(payload).toString('base64'),
      })
      await group.synchronize()
      return group
    } catch (error) {
      group.send({say: 'close'})
      group.channel.close()
      throw error
    } finally {
      signal.removeEventListener('abort', interrupt)
    }
  }

  protected send(order: ToAgent): void {
    this.channel.send(order)
  }

  /** @param message any JSON that has arrived, even null */
  private receive(message: FromAgent): void {
    const {agent, messagesByClient, members} = this
    if (message?.say === 'broken') {
      const {message: text, hint, exitCode} = message.why
      this.channel.close()
      this.fail(new CliError(`agent ${agent.host}: ${text}`, {hint, exitCode}))
    } else if (message?.say === 'leaving') {
      this.markLost(message.why)
    } else if (message?.say === 'progress') {
      members.forEach(({client}, i) => {
        messagesByClient[client] = Number(message.messages[i])
      })
    } else if (HANDLED_BY_REMOTE_GROUP.includes(message?.say)) {
      if (message.say === 'ready') agent.environment.threads = message.threads
      if (message.say === 'report') {
        for (const {client, messages} of message.report.clients) messagesByClient[client] = messages
        if (message.late > 0) agent.late = Math.max(agent.late ?? 0, message.late)
      }
      if (message.say === 'closed') this.channel.close()
      this.handle(message)
    } else {
      throw new Error('a control message is unknown')
    }
  }

  private markLost(why: string): void {
    const {agent} = this
    if (agent.lost !== undefined) return
    agent.lost = why
    this.channel.close()
    this.onLost(agent)
    this.fail(new CliError(`agent ${agent.host} was lost: ${why}`, {exitCode: ExitCode.Partial}))
  }

  /**
   * Returns undefined if the agent is lost during `work`, because the benchmark continues without
   * it.
   */
  private async unlessLost<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work()
    } catch (error) {
      if (this.agent.lost === undefined) throw error
      return undefined
    }
  }

  async prepare({number}: RunOrder): Promise<void> {
    this.isRunStopped = false
    await this.unlessLost(async () => {
      await this.synchronize()
      await this.waitForAnswer('armed', {say: 'arm', number, shift: this.coordinatorAheadMs})
    })
  }

  private async synchronize(): Promise<void> {
    const {agentAheadMs, uncertainty, timeOfDayAheadMs, slowestMs} = await this.compareClocks()
    this.coordinatorAheadMs = -agentAheadMs
    this.maxOrderDelayMs = 2 * slowestMs
    // The time of day is only shown to the user. Runs are timed with the monotonic clock.
    this.agent.clock_offset = timeOfDayAheadMs
    this.agent.uncertainty = Math.max(this.agent.uncertainty, uncertainty)
  }

  private async compareClocks() {
    const rounds: ClockRoundTrip[] = []
    while (rounds.length < ROUND_TRIPS) {
      const before = {clock: machineClock(), time: Date.now()}
      const remote = await this.waitForAnswer<Times>('clock', {say: 'clock'})
      rounds.push({before, remote, after: {clock: machineClock(), time: Date.now()}})
    }
    return estimateClockOffset(rounds)
  }

  async run({start}: RunTime): Promise<GroupReport> {
    const answer = await this.unlessLost(() =>
      this.waitForAnswer<{report: GroupReport}>('report', {say: 'run', start}),
    )
    if (!answer) return {clients: [], load: {utilization: 0, delay_p99: 0}}

    // Clocks drift during a run, which adds to the uncertainty.
    if (!this.isRunStopped) {
      await this.unlessLost(async () => {
        const {agentAheadMs, uncertainty} = await this.compareClocks()
        const drift = Math.abs(agentAheadMs + this.coordinatorAheadMs)
        this.agent.uncertainty = Math.max(this.agent.uncertainty, uncertainty + drift)
      })
    }

    return answer.report
  }

  reportPublished(published: Map<number, number>): void {
    this.send({say: 'conclude', published: [...published]})
  }

  stop(): void {
    this.isRunStopped = true
    this.send({say: 'stop'})
  }

  async close(): Promise<void> {
    await this.unlessLost(() => this.waitForAnswer('closed', {say: 'close'}))
  }
}

/** The monotonic clock of a machine (`machineClock`) and its time of day, in milliseconds. */
type Times = {clock: number; time: number}

/** The times that the agent has answered, and the local times before and after the request. */
type ClockRoundTrip = {before: Times; remote: Times; after: Times}

/**
 * Compares two clocks like NTP (RFC 5905, section 8): on average, the other side answers in the
 * middle of a round trip. The shortest round trip is the most accurate; half of it is the maximum
 * error.
 *
 * @param rounds at least one; all results are in milliseconds
 */
export function estimateClockOffset(rounds: ClockRoundTrip[]) {
  const roundTripMs = ({before, after}: ClockRoundTrip) => after.clock - before.clock
  const best = rounds.reduce((one, other) => (roundTripMs(other) < roundTripMs(one) ? other : one))
  const estimateAhead = ({before, remote, after}: ClockRoundTrip, of: keyof Times) =>
    remote[of] - (before[of] + after[of]) / 2
  const timesAhead = rounds.map((round) => estimateAhead(round, 'time')).sort((a, b) => a - b)

  return {
    agentAheadMs: estimateAhead(best, 'clock'),
    uncertainty: roundTripMs(best) / 2,
    /** The median of all round trips, because the time of day has only whole milliseconds. */
    timeOfDayAheadMs: timesAhead[Math.floor(timesAhead.length / 2)]!,
    slowestMs: maxOfList(rounds.map(roundTripMs)),
  }
}
