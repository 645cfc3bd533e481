import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {SubscribeFlags} from '../flags.ts'
import type {LimitOptions} from '../reception-limits.ts'
import type {MessageSink} from '../writers.ts'
import {Intake} from './intake.ts'
import {
  describeStartForStream,
  describeStartForSubjects,
  findSourceStream,
  planSlice,
} from './source.ts'

type ReadOptions = {
  subjects: string[]
  flags: SubscribeFlags
  sink: MessageSink
  limits: LimitOptions
  interrupt: AbortSignal
  reporter: Reporter
}

/** Reads a stream into the sink until a limit is reached or it is interrupted. */
export async function readStream(api: JetStreamApi, options: ReadOptions): Promise<void> {
  const {subjects, flags, sink} = options
  const stream = await findSourceStream(api, subjects, flags.stream)
  await sink.useStream?.(api, stream)

  if (flags.durable === undefined) await readFromStartPosition(api, stream, options)
  else await readFromConsumer(api, stream, flags.durable, options)
}

async function readFromConsumer(
  api: JetStreamApi,
  stream: string,
  consumer: string,
  {flags, sink, limits, interrupt, reporter}: ReadOptions,
): Promise<void> {
  const {checkPushCount, failIfUnread, limitToMaxAckPending, openDurable, readDurable} =
    await import('./durable.ts')
  checkName('consumer', consumer)
  const {info, acknowledged, leavesPending} = await openDurable(
    api,
    stream,
    consumer,
    flags,
    reporter,
  )
  sink.useConsumer?.(api, info)

  const hasCommand = flags.command !== undefined
  const isBackup = flags.backup !== undefined
  const untilEmpty = flags['terminate-at-end']
  // Without acknowledgements the end may be out of reach: the consumer stops at max ack pending.
  const untilBlocked = untilEmpty && leavesPending
  // A backup acknowledges its messages only at the end, so it has the same limit.
  const count = isBackup || untilBlocked ? limitToMaxAckPending(info, limits.count) : limits.count
  if (isBackup && count !== limits.count) {
    reporter.inform(
      `The backup is limited to ${counted(count, 'message')} by the consumer's max ack pending`,
    )
  }
  // A count lowered for `untilBlocked` needs no warning: the consumer sends nothing beyond it.
  checkPushCount(info, {count: isBackup ? count : limits.count, hasCommand}, reporter)

  // Reports show the name of the consumer in place of a subject.
  const plan = {...limits, count, subjects: [`${stream} > ${consumer}`]}
  const intake = new Intake(plan, {stream, consumer, acknowledged}, sink, interrupt)
  intake.startWaitIfNoTrigger()
  // The consumer exists, so it misses no message of --trigger.
  intake.ready()

  // Without acknowledgements, all messages must be fetched within one ack wait.
  const oneByOne = (flags.translate !== undefined || hasCommand) && !untilBlocked
  const {drain} = sink
  await readDurable(api, info, intake, {count, untilEmpty, untilBlocked, oneByOne, drain, reporter})
  await intake.end()

  const wantsMore = !interrupt.aborted && intake.received < (limits.count || Infinity)
  if (untilBlocked && wantsMore) await failIfUnread(api, info, intake)
}

/** Reads with a temporary consumer, or with --direct without one. */
async function readFromStartPosition(
  api: JetStreamApi,
  stream: string,
  {subjects, flags, sink, limits, interrupt, reporter}: ReadOptions,
): Promise<void> {
  const {direct} = flags
  const slice = await planSlice(api, stream, subjects, flags, reporter)
  reporter.notice(await describeSubscription(api, stream, subjects, flags))
  if (limits.ignore.length > 0) reporter.notice(`Ignored subjects: ${limits.ignore.join(', ')}`)
  const plan = {...limits, subjects: subjects.length > 0 ? subjects : ['>']}
  const intake = new Intake(plan, {stream, direct}, sink, interrupt)

  const {readSlice} = await import('#core/jetstream/read/reader.ts')
  const method = direct ? (await import('#core/jetstream/read/direct.ts')).readDirect : undefined
  // If the stream is deleted and created again, a backup fails, because its sequences must rise.
  const needsOneStream = flags.backup !== undefined
  intake.startWaitIfNoTrigger()
  // `readSlice` calls `intake.ready` itself. Without a `method`, it chooses one.
  await readSlice(api, slice, intake, {method, needsOneStream, reporter, interrupt: intake.signal})
  await intake.end()
}

async function describeSubscription(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  flags: SubscribeFlags,
): Promise<string> {
  if (!flags.direct) {
    const names = subjects.length > 0 ? subjects.join(', ') : '>'
    return `Subscribing to ${subjects.length > 1 ? 'subjects' : 'subject'} ${names} ${describeStartForSubjects(flags)}`
  }
  const names = subjects.length > 0 ? subjects : await fetchSubjects(api, stream)
  return `Subscribing to JetStream Stream (direct) holding messages with subject ${names.join(', ')} ${describeStartForStream(flags)}`
}

/** The subjects of a stream, if this user may see them. */
async function fetchSubjects(api: JetStreamApi, stream: string): Promise<string[]> {
  const info = await api.ifPermitted((api) => streamSettings(api, stream))
  return info?.config.subjects?.length ? info.config.subjects : ['>']
}
