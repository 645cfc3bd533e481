import {NotFoundError, UsageError} from '#core/base/errors.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {currentEnd, streamServerHas, toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import {infoFromAnyReplica, streamNames} from '#core/jetstream/api/streams.ts'
import {checkSequence, warnIfBeyond} from '#core/jetstream/read/check-sequence.ts'
import {stateIfPermitted} from '#core/jetstream/read/method.ts'
import type {Start} from '#core/jetstream/read/position.ts'
import {byServerClock, toAge} from '#core/jetstream/read/position.ts'
import type {Slice} from '#core/jetstream/read/slice.ts'
import {duration, goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {SubscribeFlags} from '../flags.ts'

/**
 * The stream to read: the given one, or the one that stores all the subjects.
 *
 * @throws NotFoundError if there is none; UsageError if there are several
 */
export async function findSourceStream(
  api: JetStreamApi,
  subjects: string[],
  name?: string,
): Promise<string> {
  if (name !== undefined) {
    checkName('stream', name)
    return name
  }

  const lists = await Promise.all(subjects.map((subject) => streamNames(api, subject)))
  const unstored = subjects.find((_, i) => lists[i]?.length === 0)
  if (unstored !== undefined) {
    const {suggestStreamFlag} = await import('#core/jetstream/hints/subjects.ts')
    const hint = await suggestStreamFlag(api, unstored)
    throw new NotFoundError(`no stream found with subject: ${unstored}`, hint)
  }

  const common = lists.reduce((found, names) => found.filter((one) => names.includes(one)))
  const [stream, other] = common
  if (stream === undefined) {
    throw new UsageError(
      `no stream stores all of ${subjects.join(', ')}`,
      'read each subject separately',
    )
  }
  if (other !== undefined) {
    throw new UsageError(
      `${subjects.join(', ')} is stored by several streams: ${common.join(', ')}`,
      'choose one: --stream NAME',
    )
  }

  return stream
}

/** The part of the stream to read. Without subjects, all messages are read. */
export async function planSlice(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  flags: SubscribeFlags,
  reporter: Reporter,
): Promise<Slice> {
  const features = [
    ...(subjects.length > 1 ? [{what: 'several subjects', needs: 'severalFilters'} as const] : []),
    ...(flags.direct ? [{what: '--direct', needs: 'batchedGet'} as const] : []),
  ]
  // The state of a stream also has the version of its server. The state is tried first, because
  // `checkFeatures` may need the account's information, which takes another permission. Without
  // features or the permission, `state` is undefined, and later steps request it if they need it.
  const state = features.length > 0 ? await fetchStateIfPermitted(api, stream, flags) : undefined
  const unconfirmed = features.filter(({needs}) => !state || !streamServerHas(api, state, needs))
  await checkFeatures(
    api,
    unconfirmed.map(({what, needs}) => toRequirement(what, needs)),
  )

  const sequence = flags['start-sequence']
  if (sequence && sequence > 1) {
    const flag = '--start-sequence'
    if (state) warnIfBeyond(flag, sequence, {stream, last: state.lastSequence}, reporter)
    else await checkSequence(api, stream, flag, sequence, reporter)
  }

  const headersOnly = flags['headers-only'] || flags['subjects-only']
  const start = await byServerClock(api, stream, startFromFlags(flags), state)
  const slice = {stream, subjects, start, headersOnly, state}
  if (!flags['terminate-at-end']) return slice
  if (state) return {...slice, end: state.lastSequence}
  // This sets `end`, and `state` if the user may read it.
  return {...slice, ...(await currentEnd(api, stream, reporter))}
}

/** --direct takes the state from any replica. Other reads wait for the stream's leader. */
const fetchStateIfPermitted = (api: JetStreamApi, stream: string, {direct}: SubscribeFlags) =>
  direct
    ? api.ifPermitted((api) => infoFromAnyReplica(api, stream).then(toStreamSummary))
    : stateIfPermitted(api, stream)

export function startFromFlags(flags: SubscribeFlags): Start {
  if (flags.last) return {last: true}
  if (flags['last-per-subject']) return {lastPerSubject: true}
  if (flags.new) return {new: true}
  if (flags.since !== undefined) return toAge(flags.since)
  return {sequence: flags['start-sequence'] ?? 1}
}

/** The start in the words of the Go client, after `Subscribing to subject orders.>`. */
export function describeStartForSubjects(flags: SubscribeFlags): string {
  const {since, 'start-sequence': sequence} = flags
  if (flags.last) return 'from last received message'
  if (flags['last-per-subject']) return 'for last message per subject'
  if (flags.new) return 'for new messages'
  if (since !== undefined) return `since ${goDuration(since)}`
  return sequence === undefined ? 'from first received message' : `starting at sequence ${sequence}`
}

/** The start in the words of the Go client, after `… holding messages with subject orders.>`. */
export function describeStartForStream(flags: SubscribeFlags): string {
  const {since, 'start-sequence': sequence} = flags
  if (flags.last) return 'starting with the last message received'
  if (flags['last-per-subject']) return 'for the last messages for each subject in the Stream'
  if (flags.new) return 'delivering any new messages received'
  if (since !== undefined) return `starting with messages since ${duration(since)}`
  return sequence === undefined
    ? 'starting with the first message received'
    : `starting with sequence ${sequence}`
}
