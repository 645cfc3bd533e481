// A job is the part of a benchmark that an agent runs. The agent follows the orders of the
// coordinator, which is the command with --agents:
//   gather    connect the clients, and answer `ready`
//   arm       prepare a run, and answer `armed`
//   run       do the run, and answer `report`; `conclude` and `stop` can arrive meanwhile
//   close     end the job, and answer `closed`
// `arm` and `run` repeat for each run, and `clock` asks for the agent's time. An invalid order ends
// the job, and so does a `gather`, `arm` or `run` at the wrong time.

import {deferred, type NatsConnection} from '@nats-io/nats-core'
import {describeError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {forwardTo, type Reporter} from '#core/output/reporter.ts'
import {assignRoles, getRunDuration} from '../../kinds/client-shares.ts'
import {machineClock, sleep} from '../../measure/clock.ts'
import {mergeIntervals} from '../../measure/latency-timeline.ts'
import {sharedCounters} from '../../measure/tally.ts'
import {worstLoad} from '../../result/totals.ts'
import {WARM_UP} from '../../workload/client.ts'
import {type ClientGroup, type GroupOptions, prepareAll} from '../client-group.ts'
import {forwardEvents} from '../remote-group.ts'
import {startOnThisMachine} from '../threads.ts'
import {Channel, type FromAgent, jobSubjects, type ToAgent} from './channel.ts'
import {type AgentLimits, checkStreamSubjects} from './limits.ts'
import {checkFacts, type Offer} from './offer.ts'

const PROGRESS_MS = 100
/** Maximum time for clients to stop; they normally need less. */
const MAX_STOP_MS = 5000

export type JobOptions = {
  control: NatsConnection
  settings: Settings
  limits: AgentLimits
  reporter: Reporter
}

/**
 * The end of a job. `why` is missing if the coordinator closed the job; `messages` counts those of
 * finished runs.
 */
export type JobEnd = {why?: string; messages: number}

export class AgentJob {
  readonly ended = deferred<JobEnd>()
  private readonly options: JobOptions
  private readonly channel: Channel
  /** The size of the file of --payload. */
  private readonly announcedPayloadSize: number | undefined
  private readonly groupOptions: GroupOptions
  // The next four fields say which order may come: `gather` only without `connecting`, `arm` only
  // with `groups` and without `running`, and `run` only with a `preparedRun`.
  /** Set by `gather`. */
  private connecting: Promise<ClientGroup[]> | undefined
  /** The clients of each thread; empty until `connecting` has resolved. */
  private groups: ClientGroup[] = []
  /** Set from `arm` until `run`. `shift` is how far the coordinator's clock is ahead. */
  private preparedRun: {number: number; shift: number} | undefined
  /** Set from `run` until the clients have reported. */
  private running: Promise<void> | undefined
  /** The messages of all finished runs, without the warm-up. */
  private finishedMessages = 0
  private isEnding = false

  constructor(
    {job, plan, payload: payloadSize, clients}: Offer,
    agentId: string,
    options: JobOptions,
  ) {
    const roles = assignRoles(plan)
    this.announcedPayloadSize = payloadSize
    this.options = options
    this.groupOptions = {
      plan,
      // `gather` brings the ID, the facts about the stream, and the payload.
      id: '',
      facts: {},
      settings: options.settings,
      members: clients.toSorted((a, b) => a - b).map((client) => ({client, role: roles[client]!})),
      counters: sharedCounters(roles.length),
      pool: new SharedArrayBuffer(8),
    }

    const {agent: from, coordinator: to} = jobSubjects(job, agentId)
    const receive = (message: unknown) => {
      try {
        this.receive(message as ToAgent)
      } catch (error) {
        this.leave(describeError(error).message)
      }
    }

    this.channel = new Channel(
      options.control,
      {from, to},
      {message: receive, lost: (why) => void this.end(why)},
    )
  }

  /** Tells the coordinator that this agent gives up the job, and ends it. */
  leave(why: string): void {
    this.send({say: 'leaving', why})
    void this.end(why)
  }

  private send(message: FromAgent): void {
    this.channel.send(message)
  }

  private receive(message: ToAgent): void {
    const {groups} = this
    switch (message?.say) {
      case 'gather':
        this.startClients(message)
        break
      case 'clock':
        this.send({say: 'clock', clock: machineClock(), time: Date.now()})
        break
      case 'arm':
        void this.leaveOnError(this.prepare(message))
        break
      case 'run':
        this.running = this.leaveOnError(this.run(message))
        break
      case 'conclude': {
        const published = message.published.map(
          ([client, count]) => [Number(client), Number(count)] as const,
        )
        for (const group of groups) group.reportPublished(new Map(published))
        break
      }
      case 'stop':
        for (const group of groups) group.stop()
        break
      case 'close':
        void this.end()
        break
      default:
        throw new Error('a control message is unknown')
    }
  }

  private startClients({
    id,
    facts,
    payload,
  }: {
    id: unknown
    facts: unknown
    payload?: unknown
  }): void {
    const {groupOptions, announcedPayloadSize} = this
    if (this.connecting || typeof id !== 'string') throw new Error('a control message is invalid')

    const body = typeof payload === 'string' ? Buffer.from(payload, 'base64') : undefined
    if (body?.length !== announcedPayloadSize) {
      throw new Error('the payload does not have the announced size')
    }

    Object.assign(groupOptions, {
      id,
      facts: checkFacts(groupOptions.plan.kind, facts),
      payload: body,
    })
    this.connecting = this.connect()
    this.connecting.then(
      (groups) => {
        this.groups = groups
        this.send({say: 'ready', threads: groups.length})
      },
      (error) => {
        this.send({say: 'broken', why: describeError(error)})
        void this.end(describeError(error).message)
      },
    )
  }

  private async connect(): Promise<ClientGroup[]> {
    const {groupOptions, options} = this
    await checkStreamSubjects(groupOptions.plan, options.limits, options.settings)

    const events = forwardEvents((message) => this.send(message))
    const reporter = forwardTo((notice) => {
      options.reporter.report(notice)
      events.reporter.report(notice)
    })

    return startOnThisMachine(groupOptions, {...events, reporter})
  }

  private leaveOnError(work: Promise<void>): Promise<void> {
    return work.catch((error) => this.leave(describeError(error).message))
  }

  private async prepare({number, shift}: {number: number; shift: number}): Promise<void> {
    const {groupOptions, groups} = this
    const {repeat} = groupOptions.plan
    const isValid =
      Number.isInteger(number) && number >= WARM_UP && number < repeat && Number.isFinite(shift)
    if (groups.length === 0 || this.running || !isValid) {
      throw new Error('a run was ordered at the wrong time')
    }

    await prepareAll(groups, groupOptions, number, shift)
    this.preparedRun = {number, shift}
    this.send({say: 'armed'})
  }

  private async run({start}: {start: number}): Promise<void> {
    const {groupOptions, groups, preparedRun} = this
    const {plan, members} = groupOptions
    if (!preparedRun || !Number.isFinite(start)) {
      throw new Error('a run was ordered at the wrong time')
    }

    this.preparedRun = undefined
    const {number, shift} = preparedRun
    const late = Math.max(0, machineClock() + shift - start)
    const counters = new Float64Array(groupOptions.counters)
    const sendProgress = () =>
      this.send({say: 'progress', messages: members.map(({client}) => counters[client]!)})

    using _timer = setInterval(sendProgress, PROGRESS_MS)
    const time = {start, duration: getRunDuration(plan, number)}
    const reports = await Promise.all(groups.map((group) => group.run(time)))
    const clients = reports.flatMap((report) => report.clients)
    if (number !== WARM_UP) {
      this.finishedMessages += clients.reduce((sum, {messages}) => sum + messages, 0)
    }
    const server = reports.find((report) => report.server)?.server
    this.running = undefined

    const load = worstLoad(reports.map((report) => report.load))
    const latencies = mergeIntervals(reports.flatMap((report) => report.latencies ?? []))
    this.send({say: 'report', report: {clients, load, latencies, server}, late})
  }

  /** @param why undefined if the coordinator has closed the job */
  private async end(why?: string): Promise<void> {
    if (this.isEnding) return

    this.isEnding = true
    const groups = this.connecting ? await ifSuccessful(this.connecting, []) : []
    for (const group of groups) group.stop()

    // Clients that do not stop in time end with their thread.
    const stopTimer = new AbortController()
    await Promise.race([this.running, sleep(MAX_STOP_MS, stopTimer.signal)])
    stopTimer.abort()
    await Promise.all(groups.map((group) => group.close()))
    if (why === undefined) this.send({say: 'closed'})
    this.channel.close()
    this.ended.resolve({why, messages: this.finishedMessages})
  }
}
