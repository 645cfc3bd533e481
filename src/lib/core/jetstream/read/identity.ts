// Two things are known of a stream: its `state` at the last check that passed, and the `newest`
// message that was read (`note`) or that a state has named (`check`). `newest` only moves forward,
// and a check that throws changes neither. After one refused get, `canGet` stays false.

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

/**
 * Notices if a stream was created again, or went back to an earlier sequence: after a restore, a
 * power cut, or a restart with memory storage.
 */
export class StreamIdentity {
  /** The state at the last check. */
  state: StreamSummary
  private readonly stream: string
  /** The last message of that state, or a newer one that was read since. */
  private newest: SeenMessage
  private canGet = true

  constructor(stream: string, state: StreamSummary) {
    this.stream = stream
    this.state = state
    this.newest = toLastMessage(state)
  }

  note(delivered: Delivered): void {
    const {sequence} = delivered
    if (sequence > this.newest.sequence) this.newest = {sequence, time: delivered.time}
  }

  /**
   * @param comparesMessages also get a known message if the state looks right, which finds a stream
   *   that went back and has grown again
   * @throws StreamReplacedError; as JetStreamApi.request
   */
  async check(api: JetStreamApi, comparesMessages: boolean): Promise<void> {
    const {stream, newest, state: before} = this
    const state = await poll(() => stateFromLeader(api, stream), {
      ...LEADER_CATCH_UP,
      until: (now) =>
        now.lastSequence >= newest.sequence || now.replicas === 1 || isRecreated(before, now),
    })

    if (isRecreated(before, state)) {
      throw new StreamReplacedError(`the stream ${stream} was deleted and created again`)
    }

    // New messages of another stream may have been read since the last check.
    const last = toLastMessage(before)
    for (const known of newest.sequence > last.sequence ? [last, newest] : [last]) {
      if (!(await this.isReplaced(api, known, state, comparesMessages))) continue
      throw new StreamReplacedError(`the stream ${stream} went back to an earlier sequence`)
    }

    this.state = state
    if (state.lastSequence > this.newest.sequence) this.newest = toLastMessage(state)
  }

  private async isReplaced(
    api: JetStreamApi,
    known: SeenMessage,
    state: StreamSummary,
    comparesMessages: boolean,
  ) {
    const {sequence, time} = known
    if (state.lastSequence < sequence) return true

    const isLater = (other: number) => time > 0 && other >= time + 1
    if (state.messages === 0 || state.firstSequence > sequence) return false
    if (state.lastSequence === sequence && !isLater(state.lastTime)) return false

    const looksRight = state.lastSequence > sequence && !isLater(state.firstTime)
    if (looksRight && !comparesMessages) return false

    const stored = await this.getIfPermitted(api, state, sequence)
    return isLater(stored ? Date.parse(stored.time) : state.firstTime)
  }

  private async getIfPermitted(api: JetStreamApi, state: StreamSummary, seq: Integer) {
    try {
      return this.canGet
        ? await new Getter({api, stream: this.stream, state}).get({seq})
        : undefined
    } catch (error) {
      if (!api.isDeniedOrNotImported(error)) throw error
      this.canGet = false
      return undefined
    }
  }
}

const toLastMessage = (state: StreamSummary): SeenMessage => ({
  sequence: state.lastSequence,
  time: state.lastTime,
})

/**
 * Another creation time alone proves nothing: after an update and a restart, server 2.10 reports
 * the time of the restart before.
 */
const isRecreated = (before: StreamSummary, now: StreamSummary): boolean =>
  now.created !== before.created && Date.parse(now.created) >= before.time
