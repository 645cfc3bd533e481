import {statSync} from 'node:fs'
import {mapConcurrently} from '../../base/concurrent.ts'
import {CliError, ExitCode, isDenied} from '../../base/errors.ts'
import {joinWithAnd} from '../../base/text.ts'
import {ifFound, type JetStreamApi} from '../../jetstream/api.ts'
import {accountInfo} from '../../jetstream/requirements.ts'
import {
  listStoredSubjects,
  type StreamConfig,
  streamInfo,
  streamNames,
} from '../../jetstream/streams.ts'
import {Progress} from '../../output/progress.ts'
import {isNewFormat} from './archive/reader.ts'
import type {CheckedFile} from './archive/source.ts'
import {checkArchive} from './check-archive.ts'
import {describeExpiry} from './expiry.ts'
import {archivePath, type BackupDescription} from './folder.ts'

/** The API level of nats-server 2.15, which introduced the new archive. */
const NEW_ARCHIVE_LEVEL = 5
/** Number of subjects that are looked up at the same time. */
const CONCURRENCY = 32

export type PlannedRestore = {
  folder: string
  /** With the configuration to restore. */
  backup: BackupDescription
  /** The name of the stream in the backup. */
  savedName: string
}

export type RestorePlan = {folder: string; backup: BackupDescription; file: CheckedFile}

type PrepareOptions = {
  warn(text: string): void
  signal?: AbortSignal
  progress?: boolean
}

/**
 * Finds what the server would refuse only after it has received the archive. The quick checks come
 * first, because validating a large archive takes time.
 *
 * @throws CliError if the archive is damaged or cannot be restored in this way (1), or another
 *   stream stores one of the subjects (8)
 */
export async function prepareRestore(
  api: JetStreamApi,
  {folder, backup, savedName}: PlannedRestore,
  {warn, signal, progress: showProgress}: PrepareOptions,
): Promise<RestorePlan> {
  const {archive, config} = backup
  const path = archivePath(folder)
  const stats = statSync(path)
  const {size} = stats
  if (archive && archive.size !== size) {
    throw new CliError(`the archive in ${folder} has ${size} bytes instead of ${archive.size}`)
  }

  const isNew = await isNewFormat(path)
  const isRenamed = config.name !== savedName
  if (isRenamed && !isNew) {
    throw new CliError(
      `--name needs a backup from nats-server 2.15; ${folder} is from an older server`,
      {
        hint: `restore it as ${savedName} on nats-server 2.15, and back it up again`,
      },
    )
  }

  if (isNew) await checkServer(api, folder)
  await checkSubjects(api, config)

  const bar = showProgress ? new Progress(size, 'bytes') : undefined
  const hooks = {signal, progress: (read: number) => bar?.update(read)}
  const checking = checkArchive({path, isNew}, backup, hooks)
  const {pushConsumers, expired} = await checking.finally(() => bar?.finish())

  const expiry = describeExpiry(backup, expired)
  if (expiry) warn(expiry)
  if (isRenamed) warnAboutCopy(config, savedName, pushConsumers, warn)
  return {folder, backup, file: {path, stats}}
}

async function checkServer(api: JetStreamApi, folder: string): Promise<void> {
  const info = await ifAnswered(accountInfo(api))
  if (!info || (info.api?.level ?? 0) >= NEW_ARCHIVE_LEVEL) return

  throw new CliError(`the backup in ${folder} needs nats-server 2.15, and the server is older`, {
    hint: 'update the server, or publish the messages again: nats stream cat ./FOLDER --json | nats publish --ndjson --jetstream',
  })
}

async function checkSubjects(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const conflicts = await mapConcurrently(
    listStoredSubjects(config),
    CONCURRENCY,
    async (subject) => {
      const names = await ifAnswered(streamNames(api, subject))
      const owner = names?.find((name) => name !== config.name)
      return owner && `${subject} is already stored by stream ${owner}`
    },
  )
  const conflict = conflicts.find(Boolean)
  if (!conflict) return

  // Scripts search for the words and the code of the server.
  throw new CliError(`subjects overlap with an existing stream (10065): ${conflict}`, {
    exitCode: ExitCode.Conflict,
    hint: "give the restored stream other subjects, such as --subjects 'restored.>'; its messages keep theirs",
  })
}

/** A user or an import of the API may allow only restores. Then the server decides. */
function ifAnswered<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error) => {
    if (isDenied(error) || error.exitCode === ExitCode.NoResponders) return undefined
    throw error
  })
}

function warnAboutCopy(
  {name}: StreamConfig,
  savedName: string,
  pushConsumers: string[],
  warn: (text: string) => void,
): void {
  if (pushConsumers.length > 0) {
    warn(
      `WARNING: Push consumers of ${name} deliver to the same subjects as those of ${savedName}: ${joinWithAnd(pushConsumers)}`,
    )
  }
  if (/^(KV|OBJ)_/.test(name)) {
    warn(
      `WARNING: ${name} does not work as a bucket, because its messages keep the subjects of ${savedName}`,
    )
  }
}

/** @throws CliError (8) if there is a stream with this name */
export async function checkAbsent(api: JetStreamApi, name: string): Promise<void> {
  if (await ifFound(streamInfo(api, name))) throw alreadyExists(name)
}

export const alreadyExists = (name: string): CliError =>
  new CliError(`Stream "${name}" already exists`, {
    exitCode: ExitCode.Conflict,
    hint: `nothing was restored; see what it holds with \`nats stream info ${name}\`. To replace it, delete the stream first: nats stream rm ${name}`,
  })
