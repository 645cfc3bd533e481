import {headers} from '@nats-io/nats-core'
import {CliError, describeError, ExitCode} from '../../../core/base/errors.ts'
import {parsePlainJson} from '../../../core/base/json.ts'
import type {JetStreamApi} from '../../../core/jetstream/api.ts'
import type {StreamConfig} from '../../../core/jetstream/streams.ts'
import {matcher} from '../../../core/message/subject.ts'
import {writeWarning} from '../../../core/output/warning.ts'
import type {SettingsWith} from '../plan.ts'
import {subjectDigits} from '../subjects.ts'

type Plan = SettingsWith<'subject'>

/** Asks the server whether a subject leads to a stream. Undefined if it cannot say. */
type Probe = (subject: string, stream: string) => Promise<boolean | undefined>

/** So many subjects of --multisubject are tried, to find each partition of a mapping. */
const MAX_PROBES = 1000

const getSubject = ({subject, subjects}: Plan, index: number): string =>
  subjects === undefined
    ? subject
    : `${subject}.${String(index).padStart(subjectDigits(subjects), '0')}`

/** Whether the stream stores the subjects as they are published. */
export const accepts = ({subjects = []}: StreamConfig, plan: Plan): boolean =>
  matcher(subjects)(getSubject(plan, 0))

/**
 * Account mappings and imports can change subjects, and spread them over several streams. Some
 * must reach the stream; all of them if the benchmark also reads it.
 *
 * @throws CliError if they do not
 */
export async function checkReached(config: StreamConfig, plan: Plan, probe: Probe): Promise<void> {
  const {name, mirror} = config
  if (mirror) {
    throw new CliError(`stream ${name} is a mirror, which does not accept published messages`)
  }
  if (accepts(config, plan)) return

  const needsAll = plan.subscribers !== undefined
  const reaches = (index: number) => probe(getSubject(plan, index), name)
  const first = await reaches(0)
  if (first === undefined) {
    writeWarning(`The dry run has not checked that ${getSubject(plan, 0)} reaches stream ${name}`)
    return
  }
  if (first && !needsAll) return

  const length = Math.min(plan.subjects ?? 1, MAX_PROBES) - 1
  const others = await Promise.all(Array.from({length}, (_, i) => reaches(i + 1)))
  const all = [first, ...others]
  const isReached = needsAll ? !all.includes(false) : all.includes(true)
  if (!isReached) throw wrongStream(config, getSubject(plan, all.indexOf(false)))
}

const wrongStream = ({subjects = [], name}: StreamConfig, subject: string): CliError =>
  new CliError(
    `stream ${name} does not store ${subject}; its subjects are ${subjects.join(', ') || 'none'}`,
    {
      exitCode: ExitCode.NoResponders,
      hint: 'publish to one of them, or create another stream with --create --stream NAME',
    },
  )

/** "expected stream does not match" */
const WRONG_STREAM_ERROR = 10060

/** The request expects an impossible sequence, so it is not stored. Subscribers receive it. */
export function probeByRequest({connection, timeout}: JetStreamApi): Probe {
  return async (subject, stream) => {
    const conditions = headers()
    conditions.set('Nats-Expected-Stream', stream)
    conditions.set('Nats-Expected-Last-Sequence', String(Number.MAX_SAFE_INTEGER))

    try {
      const answer = await connection.request(subject, '', {headers: conditions, timeout})
      const {error} = parsePlainJson(answer.string()) as {error?: {err_code?: number}}
      return error !== undefined && error.err_code !== WRONG_STREAM_ERROR
    } catch (error) {
      if (error instanceof SyntaxError || describeError(error).exitCode === ExitCode.NoResponders) {
        return false
      }
      throw error
    }
  }
}

/** For a dry run, which must not deliver a message to anybody. It finds no mapping before 2.11. */
export function probeByTrace({connection, timeout}: JetStreamApi): Probe {
  return async (subject, stream) => {
    const {canTrace, toRoute, traceMessage} = await import('../../publish/trace.ts')
    if (!canTrace(connection)) return false

    const message = {subject, data: new Uint8Array()}
    const hops = await traceMessage(connection, message, {deliver: false, timeout})
    const steps = hops.flatMap((hop) => hop.steps)
    if (steps.some((step) => step.type === 'jetstream' && step.stream === stream)) return true
    return toRoute(subject, false, hops).untraced.length > 0 ? undefined : false
  }
}
