import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {delay, untilAborted} from '#core/base/timer.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {NatsCommand} from '#core/command.ts'
import {countArg, countFlag, examples, Flags} from '#core/flags/flags.ts'
import {outputBusy} from '#core/os/pipe-queue.ts'
import {duration, goDuration} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {plot} from '#core/output/live/plot.ts'
import type {Span} from '#core/output/sanitize.ts'
import {columns, rows} from '#core/output/terminal.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {collectAnswers, NoSystemAccountError, requireAllServers} from '#core/system-api/servers.ts'

const ROUND_MS = 1000
const NAME_WIDTH = 60

export default class ServerPing extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Ping all servers'
  static override description =
    'Measures the round trip time to all servers, through the connected one. --count repeats this every second and reports lost responses. Exit code 9 means that a server stopped responding, or that there are fewer servers than expected.'
  static override examples = examples('', '3 --count 2')
  static override args = {
    expect: countArg({description: 'Expected number of servers; fewer are an error (exit code 9)'}),
  }
  static override flags = {
    count: countFlag({default: 1, summary: 'Number of pings'}),
    graph: Flags.boolean({summary: 'Plot the round trip times'}),
    id: Flags.boolean({summary: 'Show server ids'}),
  }
  static override goClient: GoCompatibility = {successes: [ExitCode.Partial]}

  /** Times are in nanoseconds. */
  async run() {
    const {args, flags} = await this.parse(ServerPing)
    if (flags.count < 1) throw new UsageError('--count must be at least 1')

    const {pinged, rtts, faults} = await this.ping(flags, args.expect || undefined)

    if (rtts.length > 0) {
      const {min, avg, max} = summarize(rtts)
      const figures = `max: ${max.toFixed(2)} min: ${min.toFixed(2)} avg: ${avg.toFixed(2)}`
      this.log(`\n---- ping statistics ----\n${rtts.length} replies ${figures}`)
      if (flags.count > 1) this.log(renderPinged(pinged))

      if (flags.graph) {
        this.log(
          `\n${plot(rtts, 'Round trip time in ms', {width: columns(), height: Math.min(20, rows())})}`,
        )
      }
    }

    const result = pinged.map(({rtts: serverRtts, ...server}) => {
      const times = Object.entries(summarize(serverRtts)).map(([name, value]) => [
        name,
        Math.round(value * NS_PER_MS),
      ])
      return {
        ...server,
        received: serverRtts.length,
        ...(Object.fromEntries(times) as ReturnType<typeof summarize>),
      }
    })
    return requireAllServers(result, [...faults, ...findMissedPings(pinged)])
  }

  /** Pings all servers once per round, and prints each response. */
  private async ping({count: rounds, id}: {count: number; id: boolean}, expect?: number) {
    const servers = await this.servers()
    // With several rounds, a signal is a normal way to end.
    const interrupt = rounds > 1 ? this.interrupt : undefined

    // Exclude the first response: parsing it takes longer before V8 has compiled the code.
    await servers.ask({kind: 'STATSZ', expect: 1}, () => {}).catch(suggestRtt)
    const pingedById = new Map<string, Pinged>()
    const rtts: number[] = []
    let firstRoundFaults: AnswerFault[] = []

    for (let round = 0; round < rounds && !interrupt?.aborted; round++) {
      const nextRoundAt = performance.now() + ROUND_MS
      const asked = collectAnswers(servers, {kind: 'STATSZ', expect}).catch((error) => {
        // After the first round, a timeout counts as a lost ping for each server.
        if (round === 0 || !(error instanceof CliError && error.exitCode === ExitCode.Timeout)) {
          throw error
        }
        return {answers: [], faults: []}
      })

      const outcome = await (interrupt ? untilAborted(asked, interrupt) : asked)
      if (!outcome) break

      const {answers, faults} = outcome
      if (round === 0) firstRoundFaults = faults
      for (const {server, rtt} of answers) {
        this.log(
          `${id ? `${server.id} ` : ''}${server.name.padEnd(NAME_WIDTH)} rtt=${goDuration(rtt)}`,
        )
        rtts.push(rtt)
      }

      addRound(pingedById, answers)
      await outputBusy()
      if (round < rounds - 1) {
        await delay(nextRoundAt - performance.now(), this.interrupt).catch(() => {})
      }
    }

    const pinged = [...pingedById.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    return {pinged, rtts, faults: firstRoundFaults}
  }
}

function suggestRtt(error: unknown): never {
  if (error instanceof NoSystemAccountError) {
    error.hint = `\`nats rtt\` measures the round trip with any user; to ping all servers, ${error.hint}`
  }
  throw error
}

type Pinged = {
  name: string
  id: string
  cluster: string
  /** Number of pings since its first response. */
  sent: number
  /** Round trip times in milliseconds. */
  rtts: number[]
}

function addRound(pingedById: Map<string, Pinged>, answers: ServerResponse[]): void {
  for (const {server, rtt} of answers) {
    const {name, id, cluster} = server
    const pinged = pingedById.getOrInsert(id, {name, id, cluster, sent: 0, rtts: []})
    pinged.rtts.push(rtt)
  }
  for (const pinged of pingedById.values()) pinged.sent++
}

function summarize(values: number[]): {min: number; avg: number; p99: number; max: number} {
  const sorted = values.toSorted((a, b) => a - b)
  return {
    min: sorted[0]!,
    avg: values.reduce((sum, value) => sum + value, 0) / values.length,
    p99: sorted[Math.ceil(0.99 * sorted.length) - 1]!,
    max: sorted.at(-1)!,
  }
}

function renderPinged(servers: Pinged[]): Span {
  const rows = servers.map(({name, cluster, sent, rtts}) => {
    const {min, avg, p99, max} = summarize(rtts)
    const loss = `${Number(((100 * (sent - rtts.length)) / sent).toFixed(1))}%`
    return [name, cluster, sent, rtts.length, loss, ...[min, avg, p99, max].map(duration)]
  })
  const head = ['Server', 'Cluster', 'Sent', 'Received', 'Loss', 'Min', 'Avg', 'P99', 'Max']
  return renderTable('', head, rows, {
    shorten: ['Server', 'Cluster'],
    drop: ['Cluster', 'Sent', 'Max', 'Min'],
  })
}

/** A fault for each server that missed a ping after its first response. */
const findMissedPings = (servers: Pinged[]): AnswerFault[] =>
  servers.flatMap(({name, sent, rtts}) =>
    rtts.length < sent
      ? [{server: name, problem: `it did not answer ${sent - rtts.length} of ${sent} times`}]
      : [],
  )
