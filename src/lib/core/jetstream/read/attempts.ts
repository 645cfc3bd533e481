// Reads a slice with one temporary consumer after the other. Each is an `Attempt`, with its own
// inbox and abort signal. The `Plan` has what one passes on to the next, such as push or pull.

import {CliError, isDenied} from '#core/base/errors.ts'
import {covers} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {isBucket, type StreamSummary} from '../api/stream-state.ts'
import {Attempt, isPendingCountReliable, type Plan} from './attempt.ts'
import {findNewestWithConsumers, isFilteredByClient} from './last.ts'
import {ModeChoice} from './mode-choice.ts'
import {BATCH} from './ordered.ts'
import {OversizedMessageError, refuseOversized} from './oversized.ts'
import {ReadSession} from './session.ts'
import type {Slice} from './slice.ts'

const MIN_BATCH = 8

/** Reads with a temporary consumer. If that is lost, a new one continues after the last message. */
export async function readWithConsumers(session: ReadSession, slice: Slice, receiver: Receiver) {
  const {api} = session
  const isInterest = session.state?.retention === 'interest'
  const plan = createPlan(session, slice)

  const startAtNewest = async (state: StreamSummary) => {
    plan.start = {
      sequence: await session.retryOrFailEarly(() => findNewestWithConsumers(api, slice, state)),
    }
    // The sequence means nothing in a stream that replaces this one, so that must be checked.
    session.hasBegun = true
  }
  // A consumer without the filters would start at the last message of any subject.
  if ('last' in plan.start && isFilteredByClient(api, slice, session.state)) {
    await startAtNewest(session.state!)
  }

  for (let keepsOldConsumer = false; ;) {
    // The stream may limit the number of its consumers. But when an interest stream changes from
    // push to pull, it keeps the unread messages only as long as the old consumer exists.
    if (!keepsOldConsumer) await session.removeConsumers()
    session.signal.throwIfAborted()
    plan.mode.reconsider()

    const {position} = session
    const attempt = new Attempt(session, slice, receiver, plan)
    const outcome = await attempt.run()
    keepsOldConsumer = isInterest && outcome.kind === 'again'

    // After `again`, the loop just continues with the changed plan.
    switch (outcome.kind) {
      case 'done':
        return session.noteProgress()
      case 'no last':
        await session.removeConsumers()
        await startAtNewest(outcome.state)
        break
      case 'lost': {
        reduceBatch(plan)
        await session.waitToRetry(outcome.error)
        const isStuck = attempt.hasOpened && session.position === position
        if (isStuck) await checkNextMessageSize(session, {...slice, start: plan.start})
        break
      }
      case 'failed':
        if (!plan.mode.hasFallenBack || !isPullRefusal(outcome.error)) throw outcome.error
        plan.mode.notePullDenied()
    }
  }
}

const createPlan = (session: ReadSession, slice: Slice): Plan => ({
  mode: new ModeChoice(session, slice),
  isWanted: createFilter(session, slice),
  batch: slice.batch ?? BATCH,
  start: slice.start,
  leftByFirstCount: Infinity,
  lostWithoutMessage: 0,
  trustsPendingCount:
    slice.end === 'pending' ||
    (session.api.hasMinimalRequests && isPendingCountReliable(session, slice.start)),
})

/**
 * A refused request of the API is a CliError, and would also fail for a push consumer. A refused
 * pull request is an error of nats.js.
 */
const isPullRefusal = (error: unknown): boolean => isDenied(error) && !(error instanceof CliError)

/**
 * Requests fewer messages after a loss. Requests for the last message of each subject have no limit
 * in bytes, so many large messages may have made the server drop the connection.
 */
function reduceBatch(plan: Plan): void {
  const isUnlimited = 'lastPerSubject' in plan.start && plan.mode.current === 'pull'
  if (isUnlimited) plan.batch = Math.min(plan.batch, Math.max(MIN_BATCH, plan.batch >> 2))
}

/**
 * To be called if an attempt got no message. Through a leaf node, reads the headers of the next
 * message to see whether it is too large to arrive.
 *
 * @throws OversizedMessageError
 */
export async function checkNextMessageSize(session: ReadSession, slice: Slice): Promise<void> {
  const {api, stream, state, position, signal: interrupt} = session
  // With other retention policies, a consumer can delete messages.
  const allowsConsumer = state ? state.retention === 'limits' : isBucket(stream)
  if (slice.headersOnly || !allowsConsumer || !mayCrossLeaf(api, state)) return

  const message: Receiver['message'] = (frame, {sequence}) => {
    refuseOversized(api, stream, frame, sequence)
    // One message is enough.
    return true
  }
  const headersSlice = {...slice, headersOnly: true, end: slice.end ?? ('pending' as const)}
  const options = {stream, state, interrupt, isFollowing: false, reporter: SILENT}
  try {
    await session.removeConsumers()
    await ReadSession.run(api, options, (probe) => {
      probe.position = position
      return readWithConsumers(probe, headersSlice, {message})
    })
  } catch (error) {
    // The reader itself deals with all other problems.
    if (error instanceof OversizedMessageError) throw error
  }
}

/**
 * Tests the subject of each message, unless the server certainly applies the filters. Without the
 * state of the stream, it is not known whether it ignores several filters.
 */
function createFilter({api, state}: ReadSession, slice: Slice): Plan['isWanted'] {
  const {subjects} = slice
  if (subjects.length <= 1 || (state && !isFilteredByClient(api, slice, state))) {
    return () => true
  }
  return ({subject}) => subjects.some((filter) => covers(filter, subject))
}
