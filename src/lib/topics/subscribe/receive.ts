import type {Reporter} from '#core/output/reporter.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import type {MessagePipeline} from './delivery.ts'
import type {SubscribeFlags} from './flags.ts'
import type {SubscribeEnvironment} from './host.ts'
import {Reception, type ReceptionOptions} from './reception.ts'

/** Subscribes to the subjects, or to a new inbox if there are none. */
export async function receiveFromSubjects(
  {connections, reporter}: SubscribeEnvironment,
  subjects: string[],
  flags: SubscribeFlags,
  {sink, limits, stop}: MessagePipeline,
): Promise<void> {
  const nc = await connections.connect()
  const prefix = inboxPrefix(nc)
  const plan: ReceptionOptions = {
    subjects: subjects.length > 0 ? subjects : [await newInbox(prefix)],
    queue: flags.queue,
    ...limits,
    replySubject: flags['match-replies'] ? `${prefix}.>` : undefined,
  }

  const ready = () => flags.raw || writesFiles(flags) || describe(plan, flags, reporter)
  await new Reception(plan, sink, {ready, reporter}).run(nc, stop)
}

/** Reads the stream of --stream, or the one that stores the subjects. */
export async function receiveFromStream(
  {jetstream, reporter}: SubscribeEnvironment,
  subjects: string[],
  flags: SubscribeFlags,
  {sink, limits, stop}: MessagePipeline,
): Promise<void> {
  const {readStream} = await import('./stream/read.ts')
  const log = writesFiles(flags) ? reporter.withoutOptional() : reporter
  await readStream(await jetstream(), {
    subjects,
    flags,
    sink,
    limits,
    interrupt: stop,
    reporter: log,
  })
}

function describe(
  {subjects, replySubject, ignore}: ReceptionOptions,
  {ack}: SubscribeFlags,
  reporter: Reporter,
): void {
  if (replySubject) reporter.notice(`Matching replies with inbox prefix ${replySubject}`)
  reporter.notice(
    `Subscribing on ${subjects.join(', ')}${ack ? ' with acknowledgement of JetStream messages' : ''}`,
  )
  if (ignore.length > 0) reporter.notice(`Ignored subjects: ${ignore.join(', ')}`)
}

const writesFiles = ({dump}: SubscribeFlags): boolean => dump !== undefined && dump !== '-'

async function newInbox(prefix: string): Promise<string> {
  const {createInbox} = await import('./inbox.ts')
  return createInbox(prefix)
}
