// An agent is a process on another machine that runs clients for this command, the coordinator. An
// AgentGroup is the coordinator's side of one job: it sends orders, and waits for their answers.
// The orders are `gather` (connect the clients), then for each run `arm` (prepare it) and `run`,
// and at last `close`. Clocks are compared around each run, so that all agents start together.
// During a run, `conclude` tells subscribers how many messages were published, and `stop` ends it
// early.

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
  readonly agent: AgentFacts
  /** The milliseconds that an order needs at most: twice the slowest round trip, as a margin. */
  lead = 0
  private readonly onLost: AgentEvents['lost']
  private readonly channel: Channel
  /** The messages of each client, which the engine watches. `progress` and `report` set them. */
  private readonly counters: Float64Array
  /** How far the coordinator's monotonic clock is ahead of the agent's, in milliseconds. */
  private shift = 0
  private isStopped = false

  private constructor(
    job: string,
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

    const clients = members.map(({client}) => client + 1)
    this.agent = {host, id, clock_offset: 0, uncertainty: 0, clients, environment}
    this.onLost = events.lost
    this.counters = new Float64Array(counters)

    const {agent: to, coordinator: from} = jobSubjects(job, id)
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
    job: string,
    agent: AcceptedAgent,
    groupOptions: GroupOptions,
    options: AgentGroupOptions,
  ) {
    const group = new AgentGroup(job, agent, groupOptions, options)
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
    const {agent, counters, members} = this
    if (message?.say === 'broken') {
      const {message: text, hint, exitCode} = message.why
      this.channel.close()
      this.fail(new CliError(`agent ${agent.host}: ${text}`, {hint, exitCode}))
    } else if (message?.say === 'leaving') {
      this.markLost(message.why)
    } else if (message?.say === 'progress') {
      members.forEach(({client}, i) => {
        counters[client] = Number(message.messages[i])
      })
    } else if (HANDLED_BY_REMOTE_GROUP.includes(message?.say)) {
      if (message.say === 'ready') agent.environment.threads = message.threads
      if (message.say === 'report') {
        for (const {client, messages} of message.report.clients) counters[client] = messages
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
    this.isStopped = false
    await this.unlessLost(async () => {
      await this.synchronize()
      await this.waitForAnswer('armed', {say: 'arm', number, shift: this.shift})
    })
  }

  private async synchronize(): Promise<void> {
    const {offset, uncertainty, timeOffset, slowest} = await this.compareClocks()
    // `offset` is how far the agent is ahead, and `shift` is the opposite.
    this.shift = -offset
    this.lead = 2 * slowest
    // The time of day is only shown to the user. Runs are timed with the monotonic clock.
    this.agent.clock_offset = timeOffset
    this.agent.uncertainty = Math.max(this.agent.uncertainty, uncertainty)
  }

  private async compareClocks() {
    const rounds: Round[] = []
    while (rounds.length < ROUND_TRIPS) {
      const sent = {clock: machineClock(), time: Date.now()}
      const there = await this.waitForAnswer<Times>('clock', {say: 'clock'})
      rounds.push({sent, there, back: {clock: machineClock(), time: Date.now()}})
    }
    return estimateClockOffset(rounds)
  }

  async run({start}: RunTime): Promise<GroupReport> {
    const answer = await this.unlessLost(() =>
      this.waitForAnswer<{report: GroupReport}>('report', {say: 'run', start}),
    )
    if (!answer) return {clients: [], load: {utilization: 0, delay_p99: 0}}

    // Clocks drift during a run, which adds to the uncertainty.
    if (!this.isStopped) {
      await this.unlessLost(async () => {
        const {offset, uncertainty} = await this.compareClocks()
        const drift = Math.abs(offset + this.shift)
        this.agent.uncertainty = Math.max(this.agent.uncertainty, uncertainty + drift)
      })
    }

    return answer.report
  }

  reportPublished(published: Map<number, number>): void {
    this.send({say: 'conclude', published: [...published]})
  }

  stop(): void {
    this.isStopped = true
    this.send({say: 'stop'})
  }

  async close(): Promise<void> {
    await this.unlessLost(() => this.waitForAnswer('closed', {say: 'close'}))
  }
}

/** The clock of a machine (clock.ts) and its time of day, in milliseconds. */
type Times = {clock: number; time: number}

/** A request for the time, with the local times before and after it. */
type Round = {sent: Times; there: Times; back: Times}

/**
 * Compares two clocks like NTP (RFC 5905, section 8): on average, the other side answers in the
 * middle of a round trip. The shortest round trip is the most accurate; half of it is the maximum
 * error.
 *
 * @param rounds at least one; all results are in milliseconds
 */
export function estimateClockOffset(rounds: Round[]) {
  const trip = ({sent, back}: Round) => back.clock - sent.clock
  const best = rounds.reduce((one, other) => (trip(other) < trip(one) ? other : one))
  const ahead = ({sent, there, back}: Round, of: keyof Times) =>
    there[of] - (sent[of] + back[of]) / 2
  const timesAhead = rounds.map((round) => ahead(round, 'time')).sort((a, b) => a - b)

  return {
    /** How far the other clock is ahead. */
    offset: ahead(best, 'clock'),
    uncertainty: trip(best) / 2,
    /**
     * How far the other time of day is ahead: the median, because it has only whole milliseconds.
     */
    timeOffset: timesAhead[Math.floor(timesAhead.length / 2)]!,
    slowest: maxOfList(rounds.map(trip)),
  }
}
