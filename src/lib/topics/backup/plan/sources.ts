// Lets the sources of restored streams continue where they were. The position of a source is in the
// headers of the messages that it has copied, its copies: a sequence of the origin and, since 2.15,
// the identity of the origin (archive/source-header.ts). A restored origin has a new identity, and
// may end at a lower sequence. So a restore rewrites those headers, and leaves the configuration
// alone. Where it cannot, or the position is uncertain, it warns of skipped or repeated messages.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {type Integer, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type StreamSource, streamInfo} from '#core/jetstream/api/streams.ts'
import {findBucketKind} from '#core/jetstream/bucket/kind.ts'
import {listTransforms} from '#core/jetstream/loss/routes.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {getIdentity, type HeaderChange} from '../archive/source-header.ts'
import type {BackupDescription} from '../folder.ts'
import {compareWithOrigin, type Origin, readOrExplain, toNanoseconds} from './origin.ts'
import type {RestorePlan} from './plan.ts'
import type {SourcePosition} from './position.ts'

/** What a restore does with the headers of one source, and what the user is told. */
type SourcePlan =
  {headers: 'keep'; warning?: string} | {headers: 'rewrite'; originEnd: Integer; warning?: string}

/**
 * Finds the origin of a source, and decides what happens to the headers of its copies.
 *
 * @param plans in the order of the restore
 */
export async function planSource(
  api: JetStreamApi,
  position: SourcePosition,
  plan: RestorePlan,
  plans: RestorePlan[],
): Promise<SourcePlan> {
  const {source, header} = position
  const hasNeverCopied = !header && plan.gaps === 0
  if (hasNeverCopied) return {headers: 'keep'}

  const originPlan = plans.find(({backup}) => backup.config.name === source.name)
  if (originPlan) {
    // Origins come first, except in a cycle. The identity of a later stream is not known in time.
    const isRestoredFirst = plans.indexOf(originPlan) < plans.indexOf(plan)
    if (header?.identity && !isRestoredFirst) {
      return keepUncertain(position, 'the streams copy from each other')
    }
    const {config, state} = originPlan.backup
    return planHeaders(position, plan, {
      config,
      state,
      end: state.last_seq,
      hasSavedIdentity: false,
    })
  }

  const reading = await readOrExplain(api, source.name, (api) =>
    compareWithOrigin(api, position, plan.backup),
  )
  if ('origin' in reading) return planHeaders(position, plan, reading.origin)
  return header?.identity ? keepUncertain(position, reading.reason) : {headers: 'keep'}
}

function planHeaders(position: SourcePosition, plan: RestorePlan, origin: Origin): SourcePlan {
  const {source, header} = position
  const warning = describeDeletedMessages(position, plan, origin)
  if (!header || origin.hasSavedIdentity) return {headers: 'keep', warning}

  const isAhead = header.sequence > origin.end
  // The older format cannot be changed. Since 2.12.8, servers skip the sequences up to the header.
  if (isOlderFormat(plan)) {
    return isAhead ? keepUncertain(position, explainOlderAhead(origin)) : {headers: 'keep', warning}
  }

  // If the headers keep their old identity, the server begins at the start of the source. That is
  // right if --config sets a later start, or if the origin has nothing that can have been copied.
  const startsLater = position.hasChangedStart && (source.opt_start_seq ?? 0) > position.next
  if (header.identity && (startsLater || origin.end === 0)) return {headers: 'keep'}
  if (position.originDiffers) {
    return keepUncertain(position, 'they differ from those that were copied')
  }

  const originCatchesUp = isAhead && (origin.config.mirror || origin.config.sources?.length)
  return {
    headers: 'rewrite',
    originEnd: origin.end,
    warning: originCatchesUp
      ? `may copy some messages of its source ${source.name} a second time: that stream was saved earlier, and will receive them again`
      : warning,
  }
}

const isOlderFormat = ({file}: RestorePlan): boolean => !file.start

const keepUncertain = (position: SourcePosition, reason: string): SourcePlan => ({
  headers: 'keep',
  warning: describeUncertain(position, reason),
})

/**
 * If a header has an identity that the origin lacks, the server copies the origin again. Without an
 * identity, it continues after the sequence in the header.
 */
const describeUncertain = ({source, header}: SourcePosition, reason: string): string =>
  header?.identity
    ? `may copy the messages of its source ${source.name} a second time: ${reason}`
    : `may skip messages of its source ${source.name} up to sequence ${header?.sequence}: ${reason}`

/** For a backup in the older format that has copied beyond the end of its origin. */
function explainOlderAhead({end, state}: Origin): string {
  const detail =
    end < state.last_seq
      ? 'it has reused those sequences'
      : 'on nats-server 2.15, back up the restored account before applications start, and restore that'
  return `it ended at ${end}; ${detail}`
}

/** Warns of deleted copies that may come back, or of deleted originals that were never copied. */
function describeDeletedMessages(
  position: SourcePosition,
  plan: RestorePlan,
  origin: Origin,
): string | undefined {
  const {source, header, lastCopy} = position
  // Deleted messages after the last copy may have been later copies. The last header then does not
  // show how far the source was copied.
  const hasGapsAfterLastCopy = plan.gaps !== (lastCopy?.gaps ?? 0)
  if (hasGapsAfterLastCopy) return describeDeletedCopies(position, plan, origin)
  return header && describeHole(source, header.sequence, origin)
}

/**
 * Warns if the server may continue with a message that was copied and then deleted, such as a
 * finished job or a deleted key.
 */
function describeDeletedCopies(
  position: SourcePosition,
  plan: RestorePlan,
  origin: Origin,
): string | undefined {
  const {source, lastCopy} = position
  const {state} = plan.backup
  // The messages of an older archive are not known, so the oldest original is taken as the next.
  const oldestTime = origin.state.messages > 0 ? toNanoseconds(origin.state.first_ts) : undefined
  const nextTime = isOlderFormat(plan) ? oldestTime : position.nextTime
  if (nextTime === undefined) return undefined
  // A message that is newer than the last one of the stream was never copied.
  const lastTime = toNanoseconds(state.last_ts)
  if (lastTime > 0 && nextTime > lastTime) return undefined

  const warning = `the backup does not show how far its source ${source.name} was copied, so consumed or deleted messages may come back`
  // Without a copy or a start sequence, the server has no sequence at which to continue.
  const hasSequence = lastCopy || source.opt_start_seq
  const startsByTime = state.messages > 0 && (state.first_seq > 1 || source.opt_start_time)
  if (hasSequence || !startsByTime) return warning
  return `${warning}. The server continues at the time of the last saved message, and skips older ones if the source was behind`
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

/**
 * Reads the identities of the origins, and returns the changes by the keys of the sources. A
 * cluster changes the time of creation right after it has confirmed a restore, so call this as late
 * as possible.
 */
export async function readHeaderChanges(
  api: JetStreamApi,
  positions: SourcePosition[],
  reporter: Reporter,
): Promise<Map<string, HeaderChange>> {
  const changes = new Map<string, HeaderChange>()
  await forEachConcurrently(positions, CONCURRENCY.requests, async (position) => {
    const {stream, source, header, originEnd} = position
    if (!header || originEnd === undefined) return
    const needsChange = header.identity || header.sequence > originEnd
    if (!needsChange) return

    const reading = await readOrExplain(api, source.name, (api) => streamInfo(api, source.name))
    if ('origin' in reading) {
      const newIdentity = getIdentity(reading.origin)
      changes.set(header.key, {savedIdentity: header.identity, newIdentity, originEnd})
    } else {
      reporter.warn(`Stream ${stream.name}: ${describeUncertain(position, reading.reason)}`)
    }
  })
  return changes
}
