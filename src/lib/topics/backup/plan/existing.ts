import {CliError, ExitCode} from '../../../core/base/errors.ts'
import {shellLine} from '../../../core/base/text.ts'
import {ifFound, type JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {type StreamInfo, streamInfo} from '../../../core/jetstream/api/streams.ts'
import {getMessage} from '../../../core/jetstream/read/get.ts'
import {counted, isTime} from '../../../core/output/human.ts'
import type {BackupDescription} from '../folder.ts'

/** A stream that has the name of one to restore. */
export type ExistingStream = {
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
  if (!(await mayBePartial(api, info, backup))) {
    const hint = `nothing was restored; see what it holds with \`${shellLine`nats stream info ${name}`}\`. To replace it, delete the stream first: ${shellLine`nats stream rm ${name}`}`
    return {
      isPartial: false,
      isUnrelated: isUnrelated(info, backup),
      error: conflict(`Stream "${name}" already exists`, hint),
    }
  }

  const {last_ts: end} = backup.state
  const hasNewer = info.state.messages > 0 && Date.parse(info.state.last_ts!) > Date.parse(end!)
  const save = `save its newer messages with \`${shellLine`nats stream cat ${name} --from ${end!} --json`}\`, `
  const error = conflict(
    `Stream "${name}" already exists, and is incomplete, as after an interrupted restore: it has ${counted(info.state.messages, 'message')}, and lacks the end of the backup`,
    `check with \`${shellLine`nats stream info ${name}`}\` that no other restore is adding messages, ${hasNewer ? save : ''}delete it with \`${shellLine`nats stream rm ${name}`}\`, and restore again`,
  )
  return {isPartial: true, error}
}

const isAfter = (time: string | undefined, {state}: BackupDescription): boolean =>
  Date.parse(time ?? '') > Date.parse(state.last_ts ?? '')

function isUnrelated({state}: StreamInfo, backup: BackupDescription): boolean {
  const {messages, last_seq: end} = backup.state
  const oldest = state.messages > 0 ? state.first_ts : state.last_ts
  return (
    messages > 0 &&
    isTime(backup.state.last_ts) &&
    state.first_seq <= end &&
    isAfter(oldest, backup)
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
  if (saved.messages === 0 || !isTime(saved.last_ts)) return false
  if (state.messages === 0) {
    return state.last_seq < (isAfter(state.last_ts, backup) ? saved.first_seq : saved.last_seq)
  }
  if (isAfter(state.first_ts, backup)) return false
  if (state.last_seq < saved.last_seq) return true

  const last = await api.ifPermitted((api) => getMessage(api, config.name, {seq: saved.last_seq}))
  return last !== undefined && isAfter(last.time, backup)
}
