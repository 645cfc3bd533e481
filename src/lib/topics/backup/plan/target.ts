import {mapConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {findLevelVersion, OLDEST_VERSION, serverHas} from '#core/base/server-versions.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {type AccountInfo, checkFeatures, jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {listStoredSubjects, type StreamConfig, streamNames} from '#core/jetstream/api/streams.ts'
import {checkReplicasPossible} from '#core/jetstream/change/single-server.ts'
import {listRequiredFeatures} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'

// Checks of the servers that a stream is restored on.

export const REPLICAS_HINT =
  'nothing was restored; restore with fewer replicas, such as --replicas 1'

/**
 * @returns a warning if the cluster seems too small
 * @throws CliError if a single server is to hold several replicas
 */
export async function checkServerCount(api: JetStreamApi, config: StreamConfig): Promise<string[]> {
  const {name, num_replicas: replicas} = config
  const warning = await checkReplicasPossible(api, config).catch(() => {
    throw new CliError(`Stream ${name} has ${replicas} replicas, and the server is not clustered`, {
      hint: REPLICAS_HINT,
    })
  })
  return warning ? [`${warning}; see --replicas`] : []
}

/** @param info undefined if the user may not read it; the check then passes */
export function checkReadsNewFormat(info: AccountInfo | undefined, folder: string): void {
  const version = findLevelVersion(info?.api?.level ?? 0) ?? OLDEST_VERSION
  if (!info || serverHas(version, 'newArchive')) return

  throw new CliError(`the backup in ${folder} needs nats-server 2.15, and the server is older`, {
    hint: 'update the server, or publish the messages again: nats stream cat ./FOLDER --json | nats publish --ndjson --jetstream',
  })
}

export async function checkSubjects(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const conflicts = await mapConcurrently(
    listStoredSubjects(config),
    CONCURRENCY.requests,
    async (subject) => {
      const names = await api.optional((api) => streamNames(api, subject))
      const owner = names?.find((name) => name !== config.name)
      return owner && `${subject} is already stored by stream ${owner}`
    },
  )
  const conflict = conflicts.find(Boolean)
  if (!conflict) return

  // Scripts search for the words and the code of the server.
  throw new CliError(
    `subjects overlap with an existing stream (${ErrorCode.StreamSubjectOverlap}): ${conflict}`,
    {
      exitCode: ExitCode.Conflict,
      hint: "give the restored stream other subjects, such as --subjects 'restored.>'; the stored messages keep their subjects",
    },
  )
}

/**
 * A server can accept settings that it lacks, and then not load the stream at its next start.
 *
 * @returns a note about metadata, which server 2.9 only drops
 */
export async function checkSettings(api: JetStreamApi, config: StreamConfig): Promise<string[]> {
  const {metadata, ...settings} = config
  await checkFeatures(api, listRequiredFeatures(settings, STREAM_FIELDS)).catch((error) => {
    if (error instanceof CliError && error.exitCode === ExitCode.Failed) {
      error.hint =
        'nothing was restored; update the server, or give a configuration without these settings with `nats stream restore --config FILE`'
    }
    throw error
  })

  const hasMetadata = listRequiredFeatures({metadata}, STREAM_FIELDS).length > 0
  if (!hasMetadata || (await jetstreamHas(api, 'metadata'))) return []
  return ['its metadata is left out, because the server is too old for it']
}
