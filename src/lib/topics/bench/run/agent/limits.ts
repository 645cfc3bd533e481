import {CliError, ExitCode} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import {covers} from '#core/message/subject.ts'
import {formatNumber} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {assignRoles, assignShares} from '../../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import type {ClientRole} from '../../plan/plan.ts'
import {DEFAULT_BUCKET, DEFAULT_OBJECT_STORE, DEFAULT_STREAM} from '../../plan/plan.ts'
import {BenchClient} from '../../workload/client.ts'

/** What an agent allows its jobs: --max-clients, --max-rate and --subjects. */
export type AgentLimits = {
  clients?: number
  /** Messages per second over all clients. */
  rate?: number
  subjects: string[]
  /** A stream that may be read whatever its subjects are. */
  stream?: string
}

/** Without --subjects. An agent uses its own login for everybody who can reach it. */
export const DEFAULT_ACCESS = {
  subjects: ['bench.>', `$KV.${DEFAULT_BUCKET}.>`, `$O.${DEFAULT_OBJECT_STORE}.>`],
  stream: DEFAULT_STREAM,
}

/** The load of a job, which counts towards the limits. */
export type AgentLoad = {clients: number; rate: number}

const SENDING: ClientRole[] = ['publisher', 'requester', 'getter', 'putter']

/** The load of some clients of a benchmark. Without --rate, the rate of senders is infinite. */
export function estimateLoad(plan: BenchmarkPlan, clientNumbers: number[]): AgentLoad {
  const roles = assignRoles(plan)
  const shares = assignShares(plan, roles)
  const sending = clientNumbers.filter((client) => SENDING.includes(roles[client]!))
  const rate = sending.reduce((sum, client) => sum + (shares[client]!.rate ?? Infinity), 0)
  return {clients: clientNumbers.length, rate}
}

/**
 * Returns the reason if a job would exceed the limits.
 *
 * @param clientNumbers the clients of the benchmark that this agent would run
 * @param others the current jobs
 */
export function findExceededLimit(
  plan: BenchmarkPlan,
  clientNumbers: number[],
  limits: AgentLimits,
  others: AgentLoad[],
): string | undefined {
  const load = estimateLoad(plan, clientNumbers)
  const total = (what: keyof AgentLoad) =>
    others.reduce((sum, other) => sum + other[what], load[what])
  if (limits.clients !== undefined && total('clients') > limits.clients) {
    return `its --max-clients is ${formatNumber(limits.clients)}, but ${formatNumber(total('clients'))} are requested`
  }

  // A job that sends nothing adds nothing to the rate.
  if (limits.rate !== undefined && load.rate > 0 && total('rate') > limits.rate) {
    const asked =
      load.rate === Infinity
        ? 'the benchmark has no --rate'
        : `${formatNumber(total('rate'))} are requested`
    return `its --max-rate is ${formatNumber(limits.rate)} messages per second, but ${asked}`
  }

  return describeForbiddenSubject(listUsedSubjects(plan), limits)
}

function describeForbiddenSubject(
  subjects: string[],
  {subjects: allowed}: AgentLimits,
): string | undefined {
  const outside = subjects.find((subject) => !allowed.some((pattern) => covers(pattern, subject)))
  if (!outside) return undefined
  return allowed === DEFAULT_ACCESS.subjects
    ? `it allows only bench.> and the default stream and buckets; start it with --subjects ${quoteForShell(outside)}`
    : `its --subjects ${allowed.join(', ')} do not include ${outside}`
}

/**
 * The subjects that a benchmark uses. Those of a stream that it reads are known later
 * (checkStreamSubjects).
 */
function listUsedSubjects(plan: BenchmarkPlan): string[] {
  const {kind, subject, subjects: subjectCount, way, stream} = plan
  if (subject === undefined && stream) return []
  // A kind that does not name the subjects of its bucket might use any.
  if (subject === undefined) return [kinds[kind].storedSubjects?.(plan) ?? '>']
  // `bench latency` appends the number of the client, and --multisubject appends one more token.
  if (way === 'publish') return [`${subject}.>`]
  return [subjectCount === undefined ? subject : `${subject}.*`]
}

/**
 * Checks the subjects of a stream that a benchmark reads.
 *
 * @param settings for connecting to the measured servers
 * @throws CliError (Auth) if a subject is not allowed
 */
export async function checkStreamSubjects(
  plan: BenchmarkPlan,
  limits: AgentLimits,
  settings: Settings,
): Promise<void> {
  const {stream, subject, kind} = plan
  const isRead = subject === undefined || kinds[kind].subscribers !== undefined
  if (!stream || !isRead || stream.name === limits.stream) return

  const client = await BenchClient.open(settings, SILENT)
  try {
    const {config} = await streamSettings(client.api, stream.name)
    // A mirror or source can have any subject.
    const stored = config.mirror || config.sources?.length ? ['>'] : (config.subjects ?? [])
    const reason = describeForbiddenSubject(stored, limits)
    if (reason) throw new CliError(reason, {exitCode: ExitCode.Auth})
  } finally {
    await client.close()
  }
}
