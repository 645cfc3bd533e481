// Lets the sources of restored streams continue where they were: see archive/source-header.ts.
// Where that position is uncertain, the server copies messages twice, and the restore warns.

import {forEachConcurrently} from '../../../core/base/concurrent.ts'
import {type Integer, least, minus} from '../../../core/base/integers.ts'
import {CONCURRENCY} from '../../../core/base/limits.ts'
import {ifFound, type JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {jetstreamHas} from '../../../core/jetstream/api/requirements.ts'
import {type StreamInfo, streamInfo} from '../../../core/jetstream/api/streams.ts'
import {findSequence} from '../../../core/jetstream/read/find-sequence.ts'
import {getMessage} from '../../../core/jetstream/read/get.ts'
import {parseMicroseconds} from '../../../core/jetstream/read/position.ts'
import {isTime} from '../../../core/output/human.ts'
import {writeWarning} from '../../../core/output/warning.ts'
import {getIdentity, type HeaderChange} from '../archive/source-header.ts'
import type {BackupDescription} from '../folder.ts'
import type {RestorePlan} from './plan.ts'
import type {SourcePosition} from './position.ts'

/** How much later than its copy a message may seem to be, because the clocks of servers differ. */
const CLOCK_MS = 50

const toNanoseconds = (time = '') =>
  BigInt(Math.round((parseMicroseconds(time) ?? 0) * 1e3)) * 1000n

const describeUnknown = ({source, header}: SourcePosition, reason: string): string =>
  header?.identity
    ? `may copy the messages of its source ${source.name} a second time: ${reason}`
    : `may skip messages of its source ${source.name} up to sequence ${header?.sequence}: ${reason}`

/**
 * Decides whether the headers of a source are changed, and sets `end` of its position if so.
 *
 * @param plans in the order of the restore
 * @returns a warning
 */
export async function planSource(
  api: JetStreamApi,
  position: SourcePosition,
  plan: RestorePlan,
  plans: RestorePlan[],
): Promise<string | undefined> {
  const {source, header} = position
  if (!header && plan.gaps === 0) return undefined

  const saved = plans.find(({backup}) => backup.config.name === source.name)
  if (saved && header?.identity && plans.indexOf(saved) >= plans.indexOf(plan)) {
    return describeUnknown(position, 'the streams copy from each other')
  }
  const origin = saved
    ? {...saved.backup, end: saved.backup.state.last_seq, isSame: false}
    : await api.ifPermitted((api) => ifFound(inspectOrigin(api, position, plan.backup)))
  if (!origin) {
    const reason = `it is missing or cannot be read; restore ${source.name} first`
    return header?.identity && describeUnknown(position, reason)
  }

  if (!header || origin.isSame) return describeDeleted(position, plan)
  const isAhead = header.sequence > origin.end
  if (!plan.file.start) {
    // The older format cannot be changed. Older servers continue at the end of the origin.
    if (isAhead && origin.end < origin.state.last_seq) {
      return describeUnknown(position, 'it has reused those sequences; create this stream again')
    }
    if (!isAhead || !(await jetstreamHas(api, 'detectsRecreatedSource'))) return undefined
    const remedy = 'before applications start, back up the restored account, and restore that'
    return describeUnknown(position, `it ends at ${origin.end}; ${remedy}`)
  }

  // With the saved identity, the server begins at the start of the source.
  const startsLater = position.hasOwnStart && (source.opt_start_seq ?? 0) > position.next
  if (header.identity && (startsLater || origin.end === 0)) return undefined
  if (position.differs) return describeUnknown(position, 'they differ from those that were copied')

  position.end = origin.end
  if (isAhead && (origin.config.mirror || origin.config.sources?.length)) {
    return `may copy some messages of its source ${source.name} a second time: that stream was saved earlier, and will receive them again`
  }
  return describeDeleted(position, plan)
}

/** Shows a position the messages of an existing origin that matter to it. */
async function inspectOrigin(
  api: JetStreamApi,
  position: SourcePosition,
  backup: BackupDescription,
) {
  const {source, header, copy, filters, next} = position
  const info = await streamInfo(api, source.name)
  const isSame = header?.identity === getIdentity(info)
  const end = isSame ? info.state.last_seq : await findOriginEnd(api, info, backup)
  // A stream that existed while another one of its name was copied.
  if (header?.identity && copy && !isSame) {
    position.differs = toNanoseconds(info.created) < copy.time
  }

  const last = least(header?.sequence ?? 0, end)
  const queries = filters.map((filter) => ({seq: next, next_by_subj: filter}))
  const found = await Promise.all(
    (last > 0 ? [{seq: last}, ...queries] : queries).map((query) =>
      getMessage(api, source.name, query),
    ),
  )
  const messages = found.filter((one) => one !== undefined).sort((a, b) => (a.seq < b.seq ? -1 : 1))
  for (const {subject, seq: sequence, time, data = ''} of messages) {
    const body = Buffer.from(data, 'base64')
    position.addOriginal({subject, sequence, time: toNanoseconds(time), body})
  }
  return {...info, end, isSame}
}

/**
 * The last sequence of an existing origin that a saved stream can have copied. Restored messages
 * keep their times, and later ones can reuse the sequences of those that the restore has lost.
 */
export async function findOriginEnd(
  api: JetStreamApi,
  {config, created = '', state}: StreamInfo,
  copy: BackupDescription,
): Promise<Integer> {
  if (!isTime(copy.state.last_ts)) return state.last_seq
  const saved = parseMicroseconds(copy.state.last_ts) ?? 0
  const restored = parseMicroseconds(created) ?? 0
  // Older servers restore the time of creation, too.
  const time = restored > saved ? restored : saved + CLOCK_MS
  return minus(await findSequence(api, config.name, {time}, writeWarning), 1)
}

/** A backup lacks the headers of deleted messages, such as finished jobs and deleted keys. */
function describeDeleted(
  {source, copy, nextTime}: SourcePosition,
  {backup: {state}, gaps}: RestorePlan,
): string | undefined {
  if (nextTime === undefined || gaps === (copy?.gaps ?? 0)) return undefined
  // A message that is newer than the last one of the stream was never copied.
  const lastTime = toNanoseconds(state.last_ts)
  if (lastTime > 0 && nextTime > lastTime) return undefined

  const warning = `the backup does not show how far its source ${source.name} was copied, so consumed or deleted messages may come back`
  const startsByTime = state.messages > 0 && (state.first_seq > 1 || source.opt_start_time)
  if (copy || source.opt_start_seq || !startsByTime) return warning
  return `${warning}. The server continues at the time of the last saved message, and skips older ones if the source was behind; to copy all, give the source "opt_start_seq": 1 in --config`
}

/**
 * Reads the identities of the origins. A cluster changes the time of creation right after it has
 * confirmed a restore, so call this as late as possible.
 */
export async function readHeaderChanges(
  api: JetStreamApi,
  positions: SourcePosition[],
  warn: (text: string) => void,
): Promise<Map<string, HeaderChange>> {
  const changes = new Map<string, HeaderChange>()
  await forEachConcurrently(positions, CONCURRENCY.requests, async (position) => {
    const {stream, source, header, end} = position
    if (!header || end === undefined || (!header.identity && header.sequence <= end)) return

    const origin = await api.ifPermitted((api) => ifFound(streamInfo(api, source.name)))
    if (origin) {
      changes.set(header.key, {saved: header.identity, identity: getIdentity(origin), end})
    } else {
      warn(`WARNING: Stream ${stream.name}: ${describeUnknown(position, 'it cannot be read')}`)
    }
  })
  return changes
}
