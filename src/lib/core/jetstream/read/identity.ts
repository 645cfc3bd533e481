// A reader must notice if the sequences that it has read now belong to other messages. A stream
// that was created again has a later creation time. One that went back to an earlier sequence keeps
// that time, and may have grown again: after a restore, a power cut, or a restart with memory
// storage. It then lacks a sequence that it had, or has a message of a later time under it.

import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type StreamSummary, stateFromLeader} from '../api/stream-state.ts'
import {Getter} from './getter.ts'

/** How long a new leader may take to apply the messages that the old one has stored. */
const LEADER_CATCH_UP = {timeout: 3000, interval: 250}

/** The stream has other messages under the sequences that were read. */
export class StreamReplacedError extends CliError {
  constructor(message: string) {
    super(message, {exitCode: ExitCode.Partial})
  }
}

/** A message that the stream has had. Its time is in milliseconds since the epoch. */
type SeenMessage = {sequence: Integer; time: number}

/** What is known of a stream, to compare it with later. A check that throws changes none of it. */
export class StreamIdentity {
  /** The state at the last check. */
  state: StreamSummary
  private readonly stream: string
  /** The last message of that state, or a newer one that was read since. It only moves forward. */
  private newest: SeenMessage
  /** After one refusal, no more gets are sent. */
  private isGetDenied = false

  constructor(stream: string, state: StreamSummary) {
    this.stream = stream
    this.state = state
    this.newest = toLastMessage(state)
  }

  /** To be called for each message that is read. */
  note(delivered: Delivered): void {
    const {sequence} = delivered
    if (sequence > this.newest.sequence) this.newest = {sequence, time: delivered.time}
  }

  /**
   * Checks that it is still the same stream, and updates `state`.
   *
   * @param comparesMessages also get a known message if the state looks right, which finds a stream
   *   that went back and has grown again
   * @throws StreamReplacedError; as JetStreamApi.request
   */
  async check(api: JetStreamApi, comparesMessages: boolean): Promise<void> {
    const {stream, newest, state: before} = this
    const now = await this.waitForCaughtUpState(api)
    if (isRecreated(before, now)) {
      throw new StreamReplacedError(`the stream ${stream} was deleted and created again`)
    }

    // `newest` is not enough, because it may have been read from the stream that replaced this one.
    const knownMessages = [toLastMessage(before)]
    if (newest.sequence > before.lastSequence) knownMessages.push(newest)
    for (const known of knownMessages) {
      if (await this.isReplaced(api, known, now, comparesMessages)) {
        throw new StreamReplacedError(`the stream ${stream} went back to an earlier sequence`)
      }
    }

    this.state = now
    if (now.lastSequence > this.newest.sequence) this.newest = toLastMessage(now)
  }

  /** A new leader that is behind looks like a stream that went back, so it may catch up first. */
  private waitForCaughtUpState(api: JetStreamApi): Promise<StreamSummary> {
    const {stream, newest, state: before} = this
    const isConclusive = (now: StreamSummary) =>
      now.lastSequence >= newest.sequence || now.replicas === 1 || isRecreated(before, now)
    return poll(() => stateFromLeader(api, stream), {...LEADER_CATCH_UP, until: isConclusive})
  }

  private async isReplaced(
    api: JetStreamApi,
    known: SeenMessage,
    state: StreamSummary,
    comparesMessages: boolean,
  ): Promise<boolean> {
    const verdict = judgeByState(known, state)
    const needsGet = verdict === 'suspect' || (verdict === 'plausible' && comparesMessages)
    if (!needsGet) return verdict === 'gone back'

    // Without the message, the first one of the stream is the only evidence.
    const stored = await this.getIfPermitted(api, state, known.sequence)
    return isStoredAfter(stored ? Date.parse(stored.time) : state.firstTime, known)
  }

  private async getIfPermitted(api: JetStreamApi, state: StreamSummary, seq: Integer) {
    if (this.isGetDenied) return undefined
    try {
      return await new Getter({api, stream: this.stream, state}).get({seq})
    } catch (error) {
      if (!api.isDeniedOrNotImported(error)) throw error
      this.isGetDenied = true
      return undefined
    }
  }
}

/**
 * What the state of a stream says about a message that it had:
 * - `gone back`: the stream ends before its sequence
 * - `deleted`: the stream starts after it, or is empty, so there is nothing to compare
 * - `same`: it is the last message, with the known time
 * - `plausible`: the stream has grown, and its first message is old enough
 * - `suspect`: the state has a later time for this sequence, or for an earlier one
 */
type Verdict = 'gone back' | 'deleted' | 'same' | 'plausible' | 'suspect'

function judgeByState(known: SeenMessage, state: StreamSummary): Verdict {
  if (state.lastSequence < known.sequence) return 'gone back'
  if (state.messages === 0 || state.firstSequence > known.sequence) return 'deleted'
  if (state.lastSequence === known.sequence) {
    return isStoredAfter(state.lastTime, known) ? 'suspect' : 'same'
  }
  return isStoredAfter(state.firstTime, known) ? 'suspect' : 'plausible'
}

/**
 * Less than a millisecond does not count, because the times of a state lack the microseconds. A
 * known time of 0 or less comes from a state without a last message, and proves nothing.
 */
const isStoredAfter = (time: number, known: SeenMessage): boolean =>
  known.time > 0 && time >= known.time + 1

const toLastMessage = (state: StreamSummary): SeenMessage => ({
  sequence: state.lastSequence,
  time: state.lastTime,
})

/**
 * Another creation time alone proves nothing. After an update of the stream and a restart, server
 * 2.10 reports the time of its own previous start as the creation time. So only a creation after
 * the earlier state counts.
 */
const isRecreated = (before: StreamSummary, now: StreamSummary): boolean =>
  now.created !== before.created && Date.parse(now.created) >= before.time
