import {CliError, describeError, ExitCode, UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkName, isName} from '#core/jetstream/api/name.ts'
import {pickStream} from '#core/jetstream/api/pick.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {isVisibleFolder} from '#core/os/file-types.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type MessageSource, type Range, resolveSlice} from '#topics/stream/messages.ts'

/** The exit codes if there is no such stream, no server, or no JetStream. */
const NO_STREAM: number[] = [ExitCode.NotFound, ExitCode.Unreachable, ExitCode.NoResponders]

type SourceContext = {
  connect(): Promise<JetStreamApi>
  reporter: Reporter
  interrupt?: AbortSignal
  /** Whether a terminal offers a list if the stream does not exist. */
  select?: boolean
}

/**
 * Opens a stream, or a backup folder. A path that cannot be the name of a stream, such as
 * `./ORDERS`, is a folder, and needs no server.
 *
 * @throws UsageError if the argument is neither a name nor a folder; as `openStream`, `openBackup`
 */
export async function openSource(
  argument: string | undefined,
  range: Range,
  context: SourceContext,
): Promise<MessageSource> {
  if (argument === undefined) return openStream(argument, range, context)
  if (isName(argument)) return openName(argument, range, context)
  if (isVisibleFolder(argument)) {
    const {openBackup} = await import('./source.ts')
    return openBackup(argument, range, context.reporter)
  }

  if (/[/\\]/.test(argument)) {
    throw new UsageError(
      `${quote(argument)} is not a valid stream name, and there is no such folder`,
      'pass the name of a stream, or the folder that contains backup.json',
    )
  }

  // The argument is not a name, so this throws an error with the rules for names.
  checkName('stream', argument)
  return openStream(argument, range, context)
}

/**
 * A name means the stream. If that cannot be found or reached, a backup folder of this name is read
 * instead, unless it holds this very stream: old messages must not pass for the current ones.
 */
async function openName(
  name: string,
  range: Range,
  context: SourceContext,
): Promise<MessageSource> {
  if (!isVisibleFolder(name)) return openStream(name, range, context)

  const {findSavedStream, openBackup} = await import('./source.ts')
  const savedStream = findSavedStream(name)
  if (savedStream === undefined) return openStream(name, range, context)

  try {
    return await openStream(name, range, {...context, select: false})
  } catch (error) {
    const {exitCode, message} = describeError(error)
    if (!NO_STREAM.includes(exitCode)) throw error

    const path = quoteForShell(`./${name}`)
    if (savedStream === name || range.follow) {
      const hint = `to read the backup folder instead, pass ${path}`
      throw new CliError(message, {exitCode, hint, cause: error})
    }

    context.reporter.inform(
      `Reading the backup of ${savedStream} in ${path} instead of a stream: ${message}`,
    )
    return openBackup(name, range, context.reporter)
  }
}

async function openStream(
  name: string | undefined,
  range: Range,
  {connect, reporter, interrupt, select}: SourceContext,
): Promise<MessageSource> {
  const api = await connect()
  const stream = await pickStream(api, name, {select})
  const slice = await resolveSlice(api, stream, range, reporter)
  if (!slice) return {stream}
  return {stream, read: (receiver) => readSlice(api, slice, receiver, {reporter, interrupt})}
}
