import type {NatsConnection} from '@nats-io/nats-core'
import {describeError} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readServerTime} from '#core/jetstream/api/clock.ts'
import {currentEnd} from '#core/jetstream/api/stream-state.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {covers} from '#core/message/subject.ts'
import {dateTime, duration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {Reception} from '#topics/subscribe/reception.ts'
import type {EventWriter} from './event.ts'

/**
 * Writes events until interrupted, and warns about forbidden subjects.
 *
 * @throws PermissionViolationError if all are forbidden
 */
export async function listen(
  nc: NatsConnection,
  sources: Source[],
  writer: EventWriter,
  interrupt: AbortSignal,
  {reporter, hasMinimalRequests}: {reporter: Reporter; hasMinimalRequests: boolean},
): Promise<void> {
  let refusedCount = 0
  const subjects = sources.map(([, subject]) => subject)
  const hooks = {
    ready() {
      for (const [what, subject] of sources) reporter.notice(`Listening for ${what} on ${subject}`)
      if (!hasMinimalRequests && subjects.every((subject) => subject.startsWith('$SYS.'))) {
        void warnIfNotSystemAccount(nc, reporter)
      }
    },
    reporter,
    refused(error: unknown) {
      if (++refusedCount === sources.length) return false
      reporter.inform(`${describeError(error).message}: these events are missing`)
      return true
    },
    missed: (milliseconds: number) =>
      reporter.inform(`Events from the last ${duration(milliseconds)} are missing`),
  }
  // A count of 0 sets no limit on the number of messages.
  await new Reception({subjects, ignore: [], count: 0}, writer, hooks).run(nc, interrupt)
}

/** Only the system account receives server events, unless another one imports them. */
async function warnIfNotSystemAccount(nc: NatsConnection, reporter: Reporter): Promise<void> {
  await nc.request('$SYS.REQ.SERVER.PING').catch((error) => {
    if (error.cause?.name === 'NoResponders') {
      reporter.inform(
        'Server events require the system account; --js-advisory shows JetStream events',
      )
    }
  })
}

type StoredEventOptions = {
  stream: string
  /** Start with events of this many milliseconds ago (default: the first one). */
  since?: number
  /** Stop after the last event that is stored now. */
  ends?: boolean
}

/**
 * Writes the stored events of a stream, and then new ones until interrupted.
 *
 * @throws NotFoundError when it does not exist
 */
export async function readStoredEvents(
  api: JetStreamApi,
  {stream, since, ends}: StoredEventOptions,
  writer: EventWriter,
  interrupt: AbortSignal,
  reporter: Reporter,
): Promise<void> {
  const time = since === undefined ? undefined : (await readServerTime(api, stream)) - since
  const start = time === undefined ? {sequence: 1} : {time}
  const end = ends ? (await currentEnd(api, stream, reporter)).end : undefined
  reporter.notice(
    `Listening for Events in stream ${stream}${time === undefined ? '' : ` since ${dateTime(new Date(time))}`}`,
  )
  await readSlice(api, {stream, subjects: [], start, end}, writer, {reporter, interrupt})
  await writer.end()
  if (ends) interrupt.throwIfAborted()
}

/** The description and the subject of events. */
type Source = [what: string, subject: string]

const SERVER_EVENTS: Source[] = [
  ['Client Connection events', '$SYS.ACCOUNT.*.CONNECT'],
  ['Client Disconnection events', '$SYS.ACCOUNT.*.DISCONNECT'],
  ['Authentication Errors events', '$SYS.SERVER.*.CLIENT.AUTH.ERR'],
  ['Auth Callout events', '$SYS.ACCOUNT.CLIENT.AUTH.ERR'],
  ['Server Shutdown events', '$SYS.SERVER.*.SHUTDOWN'],
  ['Lame Duck Mode events', '$SYS.SERVER.*.LAMEDUCK'],
  ['OCSP events', '$SYS.SERVER.*.OCSP.PEER.>'],
]

type SourceFlags = {[flag in 'all' | 'js-advisory' | 'js-metric' | 'srv-advisory']?: boolean} & {
  subjects?: string[]
}

/**
 * Returns the selected subjects, except those that another one covers.
 *
 * @param prefix replaces `$JS.EVENT` for imported events
 */
export function selectSources(flags: SourceFlags, prefix = '$JS.EVENT'): Source[] {
  const chosen: Source[] = []
  if (flags.all || flags['js-advisory']) chosen.push(['Advisories', `${prefix}.ADVISORY.>`])
  if (flags.all || flags['js-metric']) chosen.push(['Metrics', `${prefix}.METRIC.>`])
  if (flags.all || (flags['srv-advisory'] ?? true)) chosen.push(...SERVER_EVENTS)
  for (const subject of flags.subjects ?? []) chosen.push(['events', subject])
  // Of subjects that cover each other, such as duplicates, the first one is kept.
  const isCovered = ([, subject]: Source, i: number) =>
    chosen.some(
      ([, other], j) => i !== j && covers(other, subject) && (j < i || !covers(subject, other)),
    )
  return chosen.filter((source, i) => !isCovered(source, i))
}
