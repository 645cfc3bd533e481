import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {countFlag, Flags, type FlagValues, numberFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import {readObjects} from '#core/message/read-objects.ts'
import {openStdin} from '#core/message/stdin.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import {renderTable, type TableOptions} from '#core/output/layout/table.ts'
import {
  type AnswerFault,
  isFault,
  readAnswer,
  type ServerResponse,
} from '#core/system-api/answer.ts'
import {parseSeconds, sourceFlags} from '#core/system-api/flags.ts'
import {describeUnchecked, requireAllServers, type Servers} from '#core/system-api/servers.ts'
import {
  type ComparedReplica,
  compareReplicas,
  type History,
  isInSync,
  markUnchecked,
  NOT_CHECKED,
  type Sample,
} from './replica-comparison.ts'
import {type Sampling, sampleReplicas} from './replica-samples.ts'
import {type Replica, type ReplicaReport, readHealth} from './replicas.ts'

const secondsFlag = numberFlag(
  'DURATION',
  'a duration; give seconds, or a number with a unit, for example 500ms',
  parseSeconds,
)

export const checkFlags = {
  'raft-group': textOrNoneFlag('NAME', 'Only this Raft group'),
  health: Flags.boolean({summary: 'Check the health of the servers too'}),
  expected: countFlag({summary: 'Expected number of servers; fewer are an error'}),
  unsynced: Flags.boolean({summary: 'Show only replicas that are out of sync'}),
  stdin: Flags.boolean({
    summary: 'Read the output of `nats server request jetstream --all --config` from stdin',
  }),
  'read-timeout': secondsFlag({summary: 'Time to wait for the servers, instead of --timeout'}),
  csv: Flags.boolean({summary: 'Print CSV'}),
  ...sourceFlags,
}

type Cell = string | Integer
/**
 * Returns a figure of the replica; in a table, with its difference from the leader: `990 (-1%)`.
 */
export type ReplicaFigure = (name: string) => Cell

/** The differences between checks of streams and of consumers. */
type CheckKind<R extends Replica> = {
  title: string
  /** Returns the replicas in a JSZ response. */
  read: (answer: ServerResponse) => ReplicaReport<R>[]
  /** Figures that must be equal on all servers, with their labels. */
  compared: {[figure: string]: string}
  /**
   * A cell is a function or a name. A name is that of a field if the replica has one, such as
   * `stream`, and otherwise that of a figure in its `state`, such as `last_seq`.
   */
  columns: [
    head: string,
    cell: string | ((replica: R & ComparedReplica, figure: ReplicaFigure) => Cell),
  ][]
  table: TableOptions
}

/** The server of a replica; a star marks the leader. */
export const formatNode = ({server, leader}: Replica) => (server === leader ? `${server}*` : server)

/** `N1(current=true,offline=false) N2(…)` */
export const formatPeers = ({peers}: Replica) =>
  peers
    .map(({name, current, offline}) => `${name}(current=${current},offline=${offline})`)
    .join(' ')

const STALE_FIGURES_NOTE =
  'positions were not compared on servers before 2.10: a replica is in sync if its leader calls it current'
const SINGLE_SAMPLE_HINT =
  'recorded responses also differ because of traffic; confirm this on the running servers'

const hasProblem = (replica: ComparedReplica) =>
  !isInSync(replica) && replica.status !== NOT_CHECKED

/** Base of the commands that compare replicas. */
export abstract class ReplicaCheck extends NatsCommand {
  static override goClient: GoCompatibility = {successes: [ExitCode.Different, ExitCode.Partial]}

  static override contradictions = [{stdin: ['archive', 'monitor', 'health'], csv: ['json']}]

  /** @param isWanted whether the flags select a replica */
  protected async check<R extends Replica>(
    kind: CheckKind<R>,
    flags: FlagValues<typeof checkFlags>,
    isWanted: (replica: R) => boolean,
  ): Promise<(R & ComparedReplica)[]> {
    const {expected, 'read-timeout': timeout, 'raft-group': raftGroup, csv} = flags
    if (timeout !== undefined) this.globals.timeout = `${timeout}ms`
    const servers = flags.stdin ? recordedServers : await this.servers(flags)
    const isRecorded = flags.stdin || flags.archive !== undefined
    const isSelected = ({replica}: ReplicaReport<R>) =>
      isWanted(replica) && [undefined, replica.raft_group].includes(raftGroup)
    const compare = (history: History, answered: Set<string>) => {
      const group = compareReplicas(history, kind.compared)
      return flags.monitor ? markUnchecked(group, answered) : group
    }

    // A recording does not change, and another sample cannot explain a server that is missing.
    const needsAnotherSample = (sample: Sample, answered: Set<string>) =>
      !isRecorded &&
      compare([sample], answered).some(
        (replica) => answered.has(replica.server) && hasProblem(replica),
      )

    const read = (answer: ServerResponse) => kind.read(answer).filter(isSelected)
    const sampling = await sampleReplicas(servers, {read, expected, needsAnotherSample})
    const {histories, answered, unchecked} = sampling
    const getHealth = flags.health ? await readHealth(servers) : () => undefined

    // A group has the replicas of one stream or consumer.
    const groups = histories
      .map((history) => compare(history, answered))
      .map((group) => group.map((replica) => ({...replica, health: getHealth(replica)})))
    const differing = groups.filter((group) => !group.every(isInSync))
    const shown = (flags.unsynced ? differing : groups).flat() as (R & ComparedReplica)[]

    if (!csv) {
      this.log(`Servers: ${formatNumber(answered.size)}`)
      if (expected && answered.size < expected) {
        this.log(
          `Warning: expected ${formatNumber(expected)} responses got ${formatNumber(answered.size)}`,
        )
      }
      this.log(`${kind.title}: ${formatNumber(groups.length)}`)
    }

    const omitsTable = flags.unsynced && !csv && shown.length === 0
    if (!omitsTable) this.log(() => render(kind, shown, flags))

    for (const warning of describeUnchecked(unchecked)) this.inform(warning)
    if (histories.flat(2).some(({mayBeStale}) => mayBeStale)) this.inform(STALE_FIGURES_NOTE)

    // Failed or unchecked servers (exit code 9) take precedence over differences (10).
    requireCompleteCheck(shown, groups, sampling)
    if (differing.length > 0) {
      const message = `${formatNumber(differing.length)} of ${formatNumber(groups.length)} are out of sync`
      const hint = isRecorded ? SINGLE_SAMPLE_HINT : undefined
      throw new CliError(message, {exitCode: ExitCode.Different, result: shown, hint})
    }

    // Without the other members of the meta group, replicas can seem to be in sync.
    requireAllServers(shown, sampling.absentMembers, answered.size)
    if (omitsTable) {
      this.log(groups.length > 0 ? 'All replicas are in sync' : 'No replicas were found')
    }
    return shown
  }
}

/** @throws CliError (9) with the result if a server failed, or one with a replica was not asked */
function requireCompleteCheck(
  result: ComparedReplica[],
  groups: ComparedReplica[][],
  {answered, faults, laterFaults}: Sampling,
): void {
  requireAllServers(result, faults, answered.size)
  requireAllServers(result, laterFaults)

  const partlyChecked = groups.filter((group) =>
    group.some(({status, server}) => status === NOT_CHECKED && !answered.has(server)),
  )
  if (partlyChecked.length > 0) {
    const message = `${formatNumber(partlyChecked.length)} of ${formatNumber(groups.length)} have replicas that were not checked`
    throw new CliError(message, {exitCode: ExitCode.Partial, result})
  }
}

function render<R extends Replica>(
  {title, columns, table}: CheckKind<R>,
  replicas: (R & ComparedReplica)[],
  {csv, health}: {csv?: boolean; health?: boolean},
) {
  const shownColumns: typeof columns = health ? [...columns, ['Health', 'health']] : columns
  const head = shownColumns.map(([name]) => name)
  const rows = replicas.map((replica) => {
    const figure: ReplicaFigure = (name) =>
      csv ? (replica.state?.[name] ?? '') : withDifference(replica, name)
    return shownColumns.map(([, cell]) => {
      if (typeof cell === 'function') return cell(replica, figure)
      return cell in replica ? String(replica[cell as keyof R]) : figure(cell)
    })
  })

  return csv
    ? renderCsv(head, rows).trimEnd()
    : renderTable(
        title,
        head,
        rows.map((row) => row.map(String)),
        table,
      )
}

/** Without thousands separators, as the Go client prints it: `9800 (-2%)`. */
function withDifference({state, differences}: ComparedReplica, name: string): string {
  const value = state?.[name]
  if (value === undefined) return ''
  const difference = differences?.[name]
  return difference === undefined
    ? String(value)
    : `${value} (${difference > 0 ? '+' : ''}${difference}%)`
}

const MAX_RESPONSE_BYTES = 2 ** 30

/** Returns the responses on stdin, as `nats server request` prints them, for any request. */
const recordedServers: Servers = {
  async ask({expect = 0}, read) {
    const faults: AnswerFault[] = []
    let responseCount = 0
    for await (const texts of readObjects(openStdin(), MAX_RESPONSE_BYTES)) {
      for (const text of texts) {
        const answer = readAnswer(text)
        if (isFault(answer)) faults.push(answer)
        else read(answer)
        responseCount++
      }
    }

    if (responseCount === 0) {
      throw new CliError('stdin has no responses', {
        hint: 'nats server request jetstream --all --config | nats …',
      })
    }

    const missing = Array<AnswerFault>(Math.max(0, expect - responseCount)).fill({
      problem: 'it did not answer',
    })
    return {faults: [...faults, ...missing], serverCount: responseCount}
  },
}
