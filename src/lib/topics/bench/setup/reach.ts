// Checks that a stream stores what a benchmark publishes. If the subjects of the stream do not
// match, a mapping or import can still lead there, which only the server knows. A probe asks it.

import {headers} from '@nats-io/nats-core'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {matcher} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {SettingsWith} from '../plan/plan.ts'
import {subjectDigits} from '../plan/subjects.ts'

type Plan = SettingsWith<'subject'>

/**
 * Asks the server whether a subject leads to `stream`, to another stream, or to none. Only the
 * probe of a dry run can return `unknown`.
 */
type Probe = (subject: string, stream: string) => Promise<'same' | 'other' | 'none' | 'unknown'>

/** So many subjects of --multisubject are tried, to find each partition of a mapping. */
const MAX_PROBES = 1000

const getSubject = ({subject, subjects}: Plan, index: number): string =>
  subjects === undefined
    ? subject
    : `${subject}.${String(index).padStart(subjectDigits(subjects), '0')}`

/** Whether the stream stores the subjects as they are published. */
export const storesSubjectDirectly = ({subjects = []}: StreamConfig, plan: Plan): boolean =>
  matcher(subjects)(getSubject(plan, 0))

/**
 * Account mappings and imports can change subjects, and spread them over several streams. Each
 * must be stored, and some in this stream; all of them if the benchmark also reads it.
 *
 * @throws CliError if they do not
 */
export async function checkSubjectsReachStream(
  config: StreamConfig,
  plan: Plan,
  probe: Probe,
  reporter: Reporter,
): Promise<void> {
  const {name, mirror} = config
  if (mirror) {
    throw new CliError(`stream ${name} is a mirror, which does not accept published messages`)
  }
  if (storesSubjectDirectly(config, plan)) return

  const reach = (index: number) => probe(getSubject(plan, index), name)
  const first = await reach(0)
  if (first === 'unknown') {
    reporter.inform(
      `The dry run has not checked that ${getSubject(plan, 0)} reaches stream ${name}`,
    )
    return
  }
  if (first === 'none') throw wrongStream(config, getSubject(plan, 0))

  const length = Math.min(plan.subjects ?? 1, MAX_PROBES) - 1
  const destinations = [first, ...(await Promise.all(Array.from({length}, (_, i) => reach(i + 1))))]
  const readsStream = plan.subscribers !== undefined
  const allowsOtherStreams = !readsStream && destinations.includes('same')
  const wrong = destinations.findIndex(
    (found) => found === 'none' || (found === 'other' && !allowsOtherStreams),
  )
  if (wrong >= 0) throw wrongStream(config, getSubject(plan, wrong))
}

const wrongStream = ({subjects = [], name}: StreamConfig, subject: string): CliError =>
  new CliError(
    `stream ${name} does not store ${subject}; its subjects are ${subjects.join(', ') || 'none'}`,
    {
      exitCode: ExitCode.NoResponders,
      hint: 'create another stream with --create --stream NAME',
    },
  )

/** The request expects an impossible sequence, so it is not stored. Subscribers receive it. */
export function probeByRequest({connection, timeout}: JetStreamApi): Probe {
  return async (subject, stream) => {
    const conditions = headers()
    conditions.set('Nats-Expected-Stream', stream)
    conditions.set('Nats-Expected-Last-Sequence', String(Number.MAX_SAFE_INTEGER))

    try {
      const answer = await connection.request(subject, '', {headers: conditions, timeout})
      const {error} = parsePlainJson(answer.string()) as {error?: {err_code?: number}}
      // Every stream refuses this request, so an answer without an error, or without JSON, comes
      // from another subscriber. Other streams report StreamNotMatch, and the expected one any
      // other error.
      if (!error) return 'none'
      return error.err_code === ErrorCode.StreamNotMatch ? 'other' : 'same'
    } catch (error) {
      // Servers do not report that a mapped subject has no responders.
      const {exitCode} = describeError(error)
      const isUnanswered = exitCode === ExitCode.NoResponders || exitCode === ExitCode.Timeout
      if (isUnanswered || error instanceof SyntaxError) return 'none'
      throw error
    }
  }
}

/** For a dry run, which must not deliver a message to anybody. It finds no mapping before 2.11. */
export function probeByTrace({connection, timeout}: JetStreamApi): Probe {
  return async (subject, stream) => {
    const {canTrace, toRoute, traceMessage} = await import('#topics/trace/trace.ts')
    if (!canTrace(connection)) return 'none'

    const message = {subject, data: new Uint8Array()}
    const hops = await traceMessage(connection, message, {deliver: false, timeout})
    const steps = hops.flatMap((hop) => hop.steps)
    const streams = steps.flatMap((step) => (step.type === 'jetstream' ? step.stream : []))
    if (streams.length > 0) return streams.includes(stream) ? 'same' : 'other'
    // A server or account that sent no report may still have a stream for the subject.
    return toRoute(subject, false, hops).untraced.length > 0 ? 'unknown' : 'none'
  }
}
