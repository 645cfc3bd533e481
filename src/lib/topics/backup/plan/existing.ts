import {CliError, ExitCode} from '../../../core/base/errors.ts'
import {quoteForShell} from '../../../core/base/text.ts'
import {ifFound, type JetStreamApi} from '../../../core/jetstream/api.ts'
import {getMessage} from '../../../core/jetstream/read/get.ts'
import {type StreamInfo, streamInfo} from '../../../core/jetstream/streams.ts'
import {counted, isTime} from '../../../core/output/human.ts'
import type {BackupDescription} from '../folder.ts'
import {ifAnswered} from './target.ts'

/** A stream that has the name of one to restore. */
export type ExistingStream = {isPartial: boolean; error: CliError}

export async function findExisting(
  api: JetStreamApi,
  backup: BackupDescription,
): Promise<ExistingStream | undefined> {
  const {name} = backup.config
  const info = await ifFound(streamInfo(api, name))
  if (!info) return undefined

  const stream = quoteForShell(name)
  const conflict = (message: string, hint: string) =>
    new CliError(message, {exitCode: ExitCode.Conflict, hint})
  if (!(await mayBePartial(api, info, backup))) {
    const hint = `nothing was restored; see what it holds with \`nats stream info ${stream}\`. To replace it, delete the stream first: nats stream rm ${stream}`
    return {isPartial: false, error: conflict(`Stream "${name}" already exists`, hint)}
  }

  const {last_ts: end} = backup.state
  const hasNewer = info.state.messages > 0 && Date.parse(info.state.last_ts!) > Date.parse(end!)
  const save = `save its newer messages with \`nats stream cat ${stream} --from ${end} --json\`, `
  const error = conflict(
    `Stream "${name}" already exists, and is incomplete, as after an interrupted restore: it has ${counted(info.state.messages, 'message')}, and lacks the end of the backup`,
    `check with \`nats stream info ${stream}\` that no other restore is adding messages, ${hasNewer ? save : ''}delete it with \`nats stream rm ${stream}\`, and restore again`,
  )
  return {isPartial: true, error}
}

/** Messages keep their times, so a partial stream begins like the backup, and ends differently. */
async function mayBePartial(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  {state: saved}: BackupDescription,
): Promise<boolean> {
  if (saved.messages === 0 || !isTime(saved.last_ts)) return false
  if (state.messages === 0) return state.last_seq < saved.first_seq
  if (state.first_ts !== saved.first_ts) return false
  if (state.last_seq < saved.last_seq) return true

  const last = await ifAnswered(getMessage(api, config.name, {seq: saved.last_seq}))
  return last !== undefined && Date.parse(last.time) > Date.parse(saved.last_ts)
}
