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
const CONCURRENT_GETS = 100
const MAY_BE_MISSING = 'values that are constantly overwritten may be missing'

/** `subjects` must not be empty: use `>` for all. */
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
 * last round, the subjects that `isKnown` does not know are fetched one by one. The receiver cannot
 * stop this early.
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
  const state = source.state ?? (await currentEnd(api, stream, context.reporter)).state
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

/**
 * Reads the last message of each subject, and then in rounds what was stored meanwhile. If the user
 * may not ask for the state, each read ends at `pending`: when its consumer has no more messages.
 *
 * @returns false if writers are still ahead, and the missing subjects have to be fetched
 */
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
    await Promise.all([
      session.retry(() => session.checkAndRefreshState()),
      session.removeConsumers(),
    ])
    end = getEnd()
    if (getLastSequence(end) < sequence) return true
    // A user who may not ask for the state cannot list the subjects either.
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
    await Promise.all(missing.splice(0, CONCURRENT_GETS).map(fetch))
    receiver.chunk?.()
    await receiver.busy
  }
}
