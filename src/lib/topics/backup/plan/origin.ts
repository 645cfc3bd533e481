// Reads what a restore needs to know about an origin that exists on the server.

import {type Integer, minInteger, minus} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {parseExactTime} from '#core/jetstream/read/position.ts'
import {isTime} from '#core/output/human.ts'
import {getIdentity} from '../archive/source-header.ts'
import type {BackupDescription} from '../folder.ts'
import type {SourcePosition} from './position.ts'

/** How much later than its copy a message may seem to be, because the clocks of servers differ. */
const CLOCK_TOLERANCE_MS = 50

/** An origin as a restored stream will find it. It exists, or is restored by the same command. */
export type Origin = Pick<BackupDescription, 'config' | 'state'> & {
  /** The last of its sequences that the saved stream can have copied. */
  end: Integer
  /** Whether it has the identity that is in the header of the last copy. */
  hasSavedIdentity: boolean
}

/** What was read about an origin, or why it is missing or may not be read. */
export type OriginReading<T> = {origin: T} | {reason: string}

/** Returns 0 for a missing time. */
export const toNanoseconds = (time = ''): bigint =>
  BigInt(Math.round((parseExactTime(time) ?? 0) * 1e3)) * 1000n

export async function readOrExplain<T extends object>(
  api: JetStreamApi,
  name: string,
  read: (api: JetStreamApi) => Promise<T>,
): Promise<OriginReading<T>> {
  try {
    const origin = await ifFound(read(api.with({need: 'ifPermitted'})))
    return origin ? {origin} : {reason: `it does not exist; restore ${name} first`}
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    const subjects = ['INFO', 'MSG.GET'].map((action) => `${api.prefix}.STREAM.${action}.${name}`)
    return {
      reason: `this user may not read it, which needs the permission for ${subjects.join(' and ')}`,
    }
  }
}

/** Reads an existing origin, and sets `originDiffers` and `nextTime` of the position from it. */
export async function compareWithOrigin(
  api: JetStreamApi,
  position: SourcePosition,
  backup: BackupDescription,
): Promise<Origin> {
  const {source, header, lastCopy} = position
  const info = await streamInfo(api, source.name)
  const hasSavedIdentity = header?.identity === getIdentity(info)
  const end = hasSavedIdentity ? info.state.last_seq : await findOriginEnd(api, info, backup)
  if (header?.identity && lastCopy && !hasSavedIdentity) {
    // An origin that was created before the last copy is not a restore of the copied stream.
    position.originDiffers = toNanoseconds(info.created) < lastCopy.time
  }

  for (const {subject, seq: sequence, time, data = ''} of await readOriginals(api, position, end)) {
    const body = Buffer.from(data, 'base64')
    position.addOriginal({subject, sequence, time: toNanoseconds(time), body})
  }
  return {config: info.config, state: info.state, end, hasSavedIdentity}
}

/**
 * Reads the last message that was copied, at most that at `end`, and the next one for each filter.
 * Returns those that exist, in their order.
 */
async function readOriginals(api: JetStreamApi, position: SourcePosition, end: Integer) {
  const {source, header, filters, next} = position
  const lastCopied = minInteger(header?.sequence ?? 0, end)
  const nextQueries = filters.map((filter) => ({seq: next, next_by_subj: filter}))
  const queries = lastCopied > 0 ? [{seq: lastCopied}, ...nextQueries] : nextQueries
  const messages = await Promise.all(queries.map((query) => getMessage(api, source.name, query)))
  return messages.filter((one) => one !== undefined).sort((a, b) => (a.seq < b.seq ? -1 : 1))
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
