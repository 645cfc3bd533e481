import {maxInteger, plus} from '#core/base/integers.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {currentEnd} from '../api/stream-state.ts'
import {Getter} from './getter.ts'
import type {Start} from './position.ts'
import {readInSession} from './reader.ts'
import {ReadSession} from './session.ts'
import {getLastSequence, type ReadContext, type Slice} from './slice.ts'
import {listSubjectsIfSafe} from './subjects.ts'

/** How often to read newly stored messages before missing subjects are fetched one by one. */
const ROUNDS = 3
/** Concurrent requests for single messages. */
const FETCHES = 100
const MAY_BE_MISSING = 'values that are constantly overwritten may be missing'

type Source = Pick<Slice, 'stream' | 'subjects' | 'headersOnly' | 'state'>

/** A receiver that passes everything on, except that `message` receives the messages. */
export const intercept = (receiver: Receiver, message: Receiver['message']): Receiver => ({
  message,
  chunk: () => receiver.chunk?.(),
  get busy() {
    return receiver.busy
  },
})

/**
 * Reads the newest message of each subject. No subject that had a message at the beginning is
 * missed, even if the stream is written to meanwhile; some are reported more than once.
 *
 * A consumer alone does not guarantee this: a message that is overwritten before its delivery is
 * gone, and the new one is stored after the end. So the messages that were stored meanwhile are
 * read, too. Each round takes less time than the one before. If writers are still ahead after the
 * last round, the subjects that `isKnown` does not know are fetched one by one.
 *
 * @throws as readSlice
 */
export async function readNewest(
  api: JetStreamApi,
  source: Source,
  receiver: Receiver,
  isKnown: (subject: string) => boolean,
  context: ReadContext,
): Promise<void> {
  const {stream} = source
  const {state} = source.state ? source : await currentEnd(api, stream, context.reporter)
  await ReadSession.run(api, {...context, stream, state, isFollowing: false}, async (session) => {
    if (await readRounds(session, source, receiver)) return

    for (const filter of source.subjects) {
      try {
        await session.retry(() => fetchMissing(session, filter, receiver, isKnown))
      } catch (error) {
        if (!api.isDeniedOrNotImported(error)) throw error
        session.reporter.inform(`${(error as Error).message}: ${MAY_BE_MISSING}`)
      }
    }
  })
}

/** Returns false if writers are still ahead. */
async function readRounds(session: ReadSession, source: Source, receiver: Receiver) {
  const read = (start: Start, end: Slice['end']) =>
    readInSession(session, {...source, start, end}, receiver)
  const getEnd = () => session.state?.lastSequence ?? ('pending' as const)

  let end = getEnd()
  if (end === 0) return true

  await read({lastPerSubject: true}, end)
  for (let round = 0; ; round++) {
    const {position} = session
    const sequence = plus(maxInteger(position, end === 'pending' ? 0 : end), 1)
    await Promise.all([session.retry(() => session.checkStream()), session.removeConsumers()])
    end = getEnd()
    if (getLastSequence(end) < sequence) return true
    if (round === ROUNDS) return end === 'pending'

    await read({sequence}, end)
    if (end === 'pending' && session.position === position) return true
  }
}

async function fetchMissing(
  {api, stream, state, reporter}: ReadSession,
  filter: string,
  receiver: Receiver,
  isKnown: (subject: string) => boolean,
): Promise<void> {
  const getter = new Getter({api, stream, state})
  const fetch = async (subject: string) => {
    const message = await getter.get({last_by_subj: subject})
    if (message) receiver.message(message.frame, message.delivered)
  }

  const subjects = await listSubjectsIfSafe(api, stream, filter)
  if (!subjects) {
    return reporter.inform(
      `${stream} has too many subjects to list through a leaf node: ${MAY_BE_MISSING}`,
    )
  }

  const missing = subjects.map(({name}) => name).filter((subject) => !isKnown(subject))
  while (missing.length > 0) {
    await Promise.all(missing.splice(0, FETCHES).map(fetch))
    receiver.chunk?.()
    await receiver.busy
  }
}
