import {groupBy} from '#core/base/group.ts'
import {maxInteger, minInteger, minus, plus} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {waitForState} from '#core/jetstream/api/stream-state.ts'
import {getMessageId} from '#core/jetstream/publish/in-flight.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {toStreamMessage} from '#topics/stream/messages.ts'
import {CLOCK_MS, type Letter, messageKey} from '../letters.ts'
import {GONE} from '../messages.ts'
import {findDomain, findOrigin, type LetterOrigin} from '../origin.ts'
import {parseId} from './copies.ts'
import {describeMessage, type Missing, type OriginalMessage} from './originals.ts'
import {MAX_REQUESTED} from './search.ts'

type OriginalsAndMissing = {originals: OriginalMessage[]; missing: Missing[]}

/**
 * Moves letters from `missing` to `originals` if it finds the copies of their deleted messages.
 *
 * A replay deletes the original from a work queue or interest stream, and then its letters. If it
 * failed in between, the original is gone, but its copy may still be in the stream.
 */
export async function recoverPublishedOriginals(
  api: JetStreamApi,
  read: OriginalsAndMissing,
  reporter: Reporter,
): Promise<OriginalsAndMissing> {
  const originals = [...read.originals]
  const missing = read.missing.filter(({problem}) => problem !== GONE)
  const gone = read.missing.filter(({problem}) => problem === GONE).map(({letter}) => letter)

  for (const letters of groupBy(gone, ({domain, stream}) => `${domain} ${stream}`).values()) {
    const origin = await findOrigin(api, await findDomain(api), letters[0])
    const deletesOriginals = origin.config.retention !== 'limits'
    const published = deletesOriginals ? await reconstructOriginals(origin, letters, reporter) : []
    originals.push(...published)

    const resolved = new Set(published.flatMap((original) => original.letters))
    // The server itself deletes a terminated message, unless another consumer still needs it. So
    // only the absence of other messages suggests an earlier run.
    const unterminated = new Set(
      letters.filter(({cause}) => cause !== 'terminated').map(messageKey),
    )
    for (const letter of letters.filter((one) => !resolved.has(one))) {
      const mayBePublished = deletesOriginals && unterminated.has(messageKey(letter))
      missing.push({letter, problem: GONE, mayBePublished})
    }
  }

  return {originals, missing}
}

/**
 * Searches a stream for copies of the deleted messages of letters, and reconstructs the original of
 * each. Its content is that of the copy, and its sequence and time are in the ID of the copy.
 */
async function reconstructOriginals(origin: LetterOrigin, letters: Letter[], reporter: Reporter) {
  const {api, config} = origin
  const wanted = groupBy(letters, ({sequence}) => String(sequence))
  const originals: OriginalMessage[] = []

  const message: Receiver['message'] = (frame, delivered) => {
    const stored = toStreamMessage(frame, delivered)
    const position = parseId(getMessageId(stored.message) ?? '')
    if (position?.subject !== frame.subject) return

    const [first, ...others] = wanted.get(position.sequence) ?? []
    const copy = describeMessage(config, stored)
    // The ID of a copy that comes from another stream has the sequence in that stream.
    if (!first || copy.source || position.time > Date.parse(first.given_up) + CLOCK_MS) return

    wanted.delete(position.sequence)
    const {sequence} = first
    const {time} = position
    originals.push({
      ...copy,
      sequence,
      time,
      origin,
      letters: [first, ...others],
      isPublished: true,
    })
  }

  const state = await waitForState(api, config.name)
  const oldest = letters.map(({sequence}) => sequence).reduce(minInteger)
  // A copy is stored after its original. To limit the time, only the newest messages are read.
  const sequence = maxInteger(plus(oldest, 1), minus(state.lastSequence, MAX_REQUESTED - 1))
  const slice = {stream: config.name, subjects: [], start: {sequence}, end: state.lastSequence}
  if (state.messages > 0) await readSlice(api, {...slice, state}, {message}, {reporter})
  return originals
}
