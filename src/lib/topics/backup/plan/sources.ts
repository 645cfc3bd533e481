// Lets the sources of restored streams continue where they were: see archive/source-header.ts.
// Where that position is uncertain, the server copies messages twice, and the restore warns.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {type Integer, minInteger, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {
  type StreamInfo,
  type StreamSource,
  type StreamState,
  streamInfo,
} from '#core/jetstream/api/streams.ts'
import {findBucketKind} from '#core/jetstream/bucket/kind.ts'
import {listTransforms} from '#core/jetstream/loss/routes.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {parseExactTime} from '#core/jetstream/read/position.ts'
import {isTime} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {getIdentity, type HeaderChange} from '../archive/source-header.ts'
import type {BackupDescription} from '../folder.ts'
import type {RestorePlan} from './plan.ts'
import type {SourcePosition} from './position.ts'

/** How much later than its copy a message may seem to be, because the clocks of servers differ. */
const CLOCK_TOLERANCE_MS = 50

const toNanoseconds = (time = '') => BigInt(Math.round((parseExactTime(time) ?? 0) * 1e3)) * 1000n

const describeUncertainPosition = ({source, header}: SourcePosition, reason: string): string =>
  header?.identity
    ? `may copy the messages of its source ${source.name} a second time: ${reason}`
    : `may skip messages of its source ${source.name} up to sequence ${header?.sequence}: ${reason}`

/**
 * Decides whether the headers of a source are changed, and sets `end` of its position if so.
 *
 * @param plans in the order of the restore
 * @returns a warning
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: one decision, with all its cases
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
    return describeUncertainPosition(position, 'the streams copy from each other')
  }
  const origin = saved
    ? {...saved.backup, end: saved.backup.state.last_seq, isSame: false}
    : await readOrExplain(api, source.name, (api) => inspectOrigin(api, position, plan.backup))
  if (typeof origin === 'string') {
    return header?.identity && describeUncertainPosition(position, origin)
  }

  // After deleted copies, the last header does not show how far the source was copied.
  const isPositionKnown = header && plan.gaps === (position.lastCopy?.gaps ?? 0)
  const describeLoss = () =>
    describeDeletedCopies(position, plan, origin.state) ??
    (isPositionKnown ? describeHole(source, header.sequence, origin) : undefined)
  if (!header || origin.isSame) return describeLoss()
  const isAhead = header.sequence > origin.end
  if (!plan.file.start) {
    // The older format cannot be changed. Servers skip such sequences since 2.12.8.
    if (!isAhead) return describeLoss()
    const remedy =
      origin.end < origin.state.last_seq
        ? 'it has reused those sequences'
        : 'on nats-server 2.15, back up the restored account before applications start, and restore that'
    return describeUncertainPosition(position, `it ended at ${origin.end}; ${remedy}`)
  }

  // With the saved identity, the server begins at the start of the source.
  const startsLater = position.hasChangedStart && (source.opt_start_seq ?? 0) > position.next
  if (header.identity && (startsLater || origin.end === 0)) return undefined
  if (position.originDiffers) {
    return describeUncertainPosition(position, 'they differ from those that were copied')
  }

  position.originEnd = origin.end
  if (isAhead && (origin.config.mirror || origin.config.sources?.length)) {
    return `may copy some messages of its source ${source.name} a second time: that stream was saved earlier, and will receive them again`
  }
  return describeLoss()
}

/** Returns what was read about an origin, or the reason why that failed. */
async function readOrExplain<T extends object>(
  api: JetStreamApi,
  name: string,
  read: (api: JetStreamApi) => Promise<T>,
): Promise<T | string> {
  try {
    const found = await ifFound(read(api.with({need: 'ifPermitted'})))
    return found ?? `it does not exist; restore ${name} first`
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    const subjects = ['INFO', 'MSG.GET'].map((action) => `${api.prefix}.STREAM.${action}.${name}`)
    return `this user may not read it, which needs the permission for ${subjects.join(' and ')}`
  }
}

/**
 * Warns if an origin has deleted messages that its copy has not got yet.
 *
 * @param copied the last sequence of the origin that the copy has
 */
export function describeHole(
  source: StreamSource,
  copied: Integer,
  {config, state}: Pick<BackupDescription, 'config' | 'state'>,
): string | undefined {
  // A filter may not select these messages, and in a bucket newer values have replaced them.
  const isFiltered = listTransforms(source).some(({src}) => src && src !== '>')
  const isReplacing = findBucketKind(config.name) !== undefined
  const next = plus(copied, 1)
  if (isFiltered || isReplacing || state.first_seq <= next) return undefined
  return `it will lack the sequences ${next} to ${minus(state.first_seq, 1)} of ${source.name}, which has deleted them`
}

/** Shows a position the messages of an existing origin that matter to it. */
async function inspectOrigin(
  api: JetStreamApi,
  position: SourcePosition,
  backup: BackupDescription,
) {
  const {source, header, lastCopy: copy, filters, next} = position
  const info = await streamInfo(api, source.name)
  const isSame = header?.identity === getIdentity(info)
  const end = isSame ? info.state.last_seq : await findOriginEnd(api, info, backup)
  // A stream that existed while another one of its name was copied.
  if (header?.identity && copy && !isSame) {
    position.originDiffers = toNanoseconds(info.created) < copy.time
  }

  const last = minInteger(header?.sequence ?? 0, end)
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
  const lastSavedAt = parseExactTime(copy.state.last_ts) ?? 0
  const createdAt = parseExactTime(created) ?? 0
  // Older servers restore the time of creation, too.
  const time = createdAt > lastSavedAt ? createdAt : lastSavedAt + CLOCK_TOLERANCE_MS
  return minus(await findSequence(api, config.name, {time}, api.reporter), 1)
}

/** A backup lacks the headers of deleted messages, such as finished jobs and deleted keys. */
function describeDeletedCopies(
  {source, lastCopy: copy, nextTime}: SourcePosition,
  {backup: {state}, gaps, file}: RestorePlan,
  origin: StreamState,
): string | undefined {
  // The messages of an older archive are not known.
  const oldest = origin.messages > 0 ? toNanoseconds(origin.first_ts) : undefined
  const time = file.start ? nextTime : oldest
  if (time === undefined || gaps === (copy?.gaps ?? 0)) return undefined
  // A message that is newer than the last one of the stream was never copied.
  const lastTime = toNanoseconds(state.last_ts)
  if (lastTime > 0 && time > lastTime) return undefined

  const warning = `the backup does not show how far its source ${source.name} was copied, so consumed or deleted messages may come back`
  const startsByTime = state.messages > 0 && (state.first_seq > 1 || source.opt_start_time)
  if (copy || source.opt_start_seq || !startsByTime) return warning
  return `${warning}. The server continues at the time of the last saved message, and skips older ones if the source was behind`
}

/**
 * Reads the identities of the origins. A cluster changes the time of creation right after it has
 * confirmed a restore, so call this as late as possible.
 */
export async function readHeaderChanges(
  api: JetStreamApi,
  positions: SourcePosition[],
  reporter: Reporter,
): Promise<Map<string, HeaderChange>> {
  const changes = new Map<string, HeaderChange>()
  await forEachConcurrently(positions, CONCURRENCY.requests, async (position) => {
    const {stream, source, header, originEnd: end} = position
    if (!header || end === undefined || (!header.identity && header.sequence <= end)) return

    const origin = await readOrExplain(api, source.name, (api) => streamInfo(api, source.name))
    if (typeof origin === 'string') {
      reporter.warn(`Stream ${stream.name}: ${describeUncertainPosition(position, origin)}`)
    } else {
      changes.set(header.key, {
        savedIdentity: header.identity,
        newIdentity: getIdentity(origin),
        originEnd: end,
      })
    }
  })
  return changes
}
