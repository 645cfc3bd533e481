import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {SubscribeFlags} from '../flags.ts'
import type {LimitOptions} from '../reception-limits.ts'
import type {MessageSink} from '../writers.ts'
import {Intake} from './intake.ts'
import {describeStart, describeStartFlags, findSourceStream, planSlice} from './source.ts'

/** Reads a stream into the sink until a limit is reached or it is interrupted. */
export async function readStream(
  api: JetStreamApi,
  subjects: string[],
  flags: SubscribeFlags,
  sink: MessageSink,
  interrupt: AbortSignal,
  reporter: Reporter,
  limits: LimitOptions,
): Promise<void> {
  const {durable, direct} = flags
  const {ignore} = limits
  const stream = await findSourceStream(api, subjects, flags.stream)
  await sink.useStream?.(api, stream)
  let intake: Intake

  if (durable !== undefined) {
    const {checkPushCount, limitBackup, openDurable, readDurable} = await import('./durable.ts')
    checkName('consumer', durable)
    const {info, acknowledged} = await openDurable(api, stream, durable, flags, reporter)
    sink.useConsumer?.(api, info)
    const origin = {stream, consumer: durable, acknowledged}
    const count =
      flags.backup === undefined ? limits.count : limitBackup(info, limits.count, reporter)
    checkPushCount(info, {count, hasCommand: flags.command !== undefined}, reporter)
    intake = new Intake(
      {...limits, count, subjects: [`${stream} > ${durable}`]},
      origin,
      sink,
      interrupt,
    )
    intake.begin()
    intake.ready()

    const untilEmpty = flags['terminate-at-end']
    const oneByOne = flags.translate !== undefined || flags.command !== undefined
    await readDurable(api, info, intake, {count, untilEmpty, oneByOne, drain: sink.drain, reporter})
  } else {
    const slice = await planSlice(api, stream, subjects, flags, reporter)
    reporter.notice(await describe(api, stream, subjects, flags))
    if (ignore.length > 0) reporter.notice(`Ignored subjects: ${ignore.join(', ')}`)
    const names = subjects.length > 0 ? subjects : ['>']
    intake = new Intake({...limits, subjects: names}, {stream, direct}, sink, interrupt)

    const {readSlice} = await import('#core/jetstream/read/reader.ts')
    const method = direct ? (await import('#core/jetstream/read/direct.ts')).readDirect : undefined
    const needsOneStream = flags.backup !== undefined
    intake.begin()
    await readSlice(api, slice, intake, {
      method,
      needsOneStream,
      reporter,
      interrupt: intake.signal,
    })
  }

  await intake.end()
}

async function describe(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  flags: SubscribeFlags,
): Promise<string> {
  if (!flags.direct) {
    const names = subjects.length > 0 ? subjects.join(', ') : '>'
    return `Subscribing to ${subjects.length > 1 ? 'subjects' : 'subject'} ${names} ${describeStartFlags(flags)}`
  }
  const names = subjects.length > 0 ? subjects : await fetchSubjects(api, stream)
  return `Subscribing to JetStream Stream (direct) holding messages with subject ${names.join(', ')} ${describeStart(flags)}`
}

/** The subjects of a stream, if this user may see them. */
async function fetchSubjects(api: JetStreamApi, stream: string): Promise<string[]> {
  const info = await api.ifPermitted((api) => streamInfo(api, stream))
  return info?.config.subjects?.length ? info.config.subjects : ['>']
}
