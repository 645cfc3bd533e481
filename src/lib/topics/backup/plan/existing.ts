import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerConfig, consumerNames} from '#core/jetstream/api/consumers.ts'
import {isMqttStream} from '#core/jetstream/api/name.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {counted, isTime} from '#core/output/human.ts'
import {isNewFormat, readArchive} from '../archive/reader.ts'
import {readOldContents} from '../archive/tar.ts'
import {archivePath, type BackupDescription} from '../folder.ts'

/** A stream that has the name of one to restore. */
export type ExistingStream = {
  /** Whether it seems to be left from an interrupted restore. */
  isPartial: boolean
  /** Whether it has used the sequences of the backup for newer messages, and has no others. */
  isUnrelated?: boolean
  error: CliError
}

export async function findExisting(
  api: JetStreamApi,
  backup: BackupDescription,
): Promise<ExistingStream | undefined> {
  const {name} = backup.config
  const info = await ifFound(streamInfo(api, name))
  if (!info) return undefined

  const conflict = (message: string, hint: string) =>
    new CliError(message, {exitCode: ExitCode.Conflict, hint})
  // The first MQTT client creates empty streams, and deleting them breaks MQTT.
  if (isMqttStream(name) || !(await mayBePartial(api, info, backup))) {
    const hint = `nothing was restored; inspect the existing stream with \`${shellLine`nats stream info ${name}`}\`. Replacing it deletes its newer messages; to restore a copy, see \`nats help backups\``
    return {
      isPartial: false,
      isUnrelated: isUnrelated(info, backup),
      error: conflict(`Stream "${name}" already exists`, hint),
    }
  }

  const hasNewerMessages = info.state.messages > 0 && isAfterBackup(info.state.last_ts, backup)
  const error = conflict(
    `Stream "${name}" already exists, but is incomplete: it has ${counted(info.state.messages, 'message')}, and the end of the backup is missing. An earlier restore may have been interrupted`,
    `check with \`${shellLine`nats stream info ${name}`}\` that no other restore is adding messages, ${describeRemoval(backup, hasNewerMessages)}`,
  )
  return {isPartial: true, error}
}

/**
 * The advice for an incomplete stream, to which others may have published. Its replicas can differ:
 * a consumer reads any of them, but a backup comes from the leader.
 */
export function describeRemoval({config}: BackupDescription, hasNewerMessages: boolean): string {
  // A backup replaces the one in its folder, so each hint names another.
  const folder = `${config.name}-newer-${new Date().toISOString().replace(/\W/g, '')}`
  const backUp = shellLine`nats backup stream ${config.name} ${folder}`
  const save = hasNewerMessages ? `save its newer messages with \`${backUp}\`, ` : ''
  return `${save}delete it with \`${shellLine`nats stream rm ${config.name}`}\`, and restore again`
}

/** The stream exists without the messages of the backup, and others can publish to it. */
export class ReplacedError extends CliError {
  constructor(backup: BackupDescription) {
    const message = `the server that received the backup has failed, and the cluster has created stream "${backup.config.name}" without it`
    super(message, {exitCode: ExitCode.Partial, hint: describeRemoval(backup, true)})
  }
}

/**
 * Whether the peers of the server that received a restore have elected a leader for their own,
 * empty stream.
 *
 * `consumers` are those that the stream is expected to have by now.
 */
export function isReplacedByPeers(
  {config, cluster, state}: StreamInfo,
  {backup, consumers}: {backup: BackupDescription; consumers: ConsumerConfig[]},
): boolean {
  const {last_seq: end, last_ts: time} = backup.state
  if (!cluster?.leader || (config.num_replicas ?? 1) <= 1) return false
  // Restored messages keep their times, so a first message that is old enough is from the backup.
  if (state.messages > 0 && isTime(time) && !isAfterBackup(state.first_ts, backup)) return false

  // Beside a publisher, limits or a lack of interest soon remove the sequences of the backup. Then
  // only the missing consumers show the replacement.
  if (state.consumer_count === 0 && consumers.some(isLasting)) return true
  // The stream has not reached the end of the backup, or uses its sequences for newer messages.
  return state.messages === 0 ? state.last_seq < end : state.first_seq <= end
}

/** Whether a consumer is durable, does not expire, and does not feed a mirror or source. */
const isLasting = (config: ConsumerConfig): boolean =>
  Boolean(config.durable_name) && !config.inactive_threshold && !config.sourcing

/** The durable consumers of a backup that an existing stream lacks, if this user may list them. */
export async function findMissingConsumers(api: JetStreamApi, name: string, folder: string) {
  const [saved = [], listed] = await Promise.all([
    ifSuccessful(readSavedConsumers(folder)),
    ifSuccessful(consumerNames(api.asOptional, name)),
  ])
  return saved
    .filter(isLasting)
    .map((config) => config.durable_name!)
    .filter((durable) => listed && !listed.includes(durable))
}

async function readSavedConsumers(folder: string): Promise<ConsumerConfig[]> {
  const path = archivePath(folder)
  if (!(await isNewFormat(path))) return (await readOldContents(path)).consumers

  const consumers: ConsumerConfig[] = []
  for await (const entry of readArchive(path)) {
    if (entry.kind === 'message') break
    if (entry.kind === 'consumer') consumers.push(entry.config)
  }
  return consumers
}

/** Whether a time is after the last message of a backup. False if either time is missing. */
const isAfterBackup = (time: string | undefined, {state}: BackupDescription): boolean =>
  Date.parse(time ?? '') > Date.parse(state.last_ts ?? '')

function isUnrelated({state}: StreamInfo, backup: BackupDescription): boolean {
  const {messages, last_seq: end} = backup.state
  const oldest = state.messages > 0 ? state.first_ts : state.last_ts
  return (
    messages > 0 &&
    isTime(backup.state.last_ts) &&
    state.first_seq <= end &&
    isAfterBackup(oldest, backup)
  )
}

/**
 * Messages keep their times, so a partial stream begins before the end of the backup, and ends
 * differently. Its oldest messages may be gone.
 */
async function mayBePartial(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  backup: BackupDescription,
): Promise<boolean> {
  const {state: saved} = backup
  // A backup without messages still restores its last sequence.
  if (saved.messages === 0) return state.last_seq === 0 && saved.last_seq > 0
  if (!isTime(saved.last_ts)) return false
  if (state.messages === 0) {
    // If the last message was newer than the backup, others have published to the stream. It then
    // counts as partial only if it ends before the first saved message.
    return (
      state.last_seq < (isAfterBackup(state.last_ts, backup) ? saved.first_seq : saved.last_seq)
    )
  }
  if (isAfterBackup(state.first_ts, backup)) return false
  if (state.last_seq < saved.last_seq) return true

  // Publishers may have filled the sequences that an interrupted restore left unused.
  const last = await api.ifPermitted((api) => getMessage(api, config.name, {seq: saved.last_seq}))
  return last !== undefined && isAfterBackup(last.time, backup)
}
