// A late request to a service is not sent again, because the service may still be working on it.
// It is set aside: it makes room for the next request, and its answer still counts. At the end of a
// run, the client waits for these answers until the service has been silent for unusually long.

import {clock} from '../measure/clock.ts'

/** `index` counts the messages of the client in the run. The times are those of `clock()`. */
type SetAsideRequest = {index: number; latencyStart: number; sentAt: number}

export class SetAsideRequests {
  readonly byReplyNumber = new Map<number, SetAsideRequest>()
  private readonly timeoutMs: number
  private readonly idleTimeoutMs: number
  /** The longest time that the answer to one of these requests has taken, in any run. */
  private slowestAnswerMs = 0
  /** The answers in this run to all clients on this machine, as `noteAnswerCount` has seen them. */
  private answers = {count: 0, lastAt: 0, longestPauseMs: 0}

  constructor(timeoutMs: number, idleTimeoutMs: number) {
    this.timeoutMs = timeoutMs
    this.idleTimeoutMs = idleTimeoutMs
  }

  /** How long a request must be unanswered before it is set aside. It grows for a slow service. */
  get minAgeMs(): number {
    return Math.max(this.timeoutMs, 2 * this.slowestAnswerMs)
  }

  beginRun(): void {
    this.answers = {count: 0, lastAt: clock(), longestPauseMs: 0}
  }

  removeAnswered(replyNumber: number, answeredAt: number): void {
    const {sentAt} = this.byReplyNumber.get(replyNumber)!
    this.byReplyNumber.delete(replyNumber)
    this.slowestAnswerMs = Math.max(this.slowestAnswerMs, answeredAt - sentAt)
  }

  noteAnswerCount(count: number, now: number): void {
    const {answers} = this
    if (count === answers.count) return
    const longestPauseMs = Math.max(answers.longestPauseMs, now - answers.lastAt)
    this.answers = {count, lastAt: now, longestPauseMs}
  }

  /**
   * Whether a run should stop waiting for its open requests, which then count as errors. It waits
   * until the service has answered no client for `minAgeMs`, and for twice its longest pause.
   *
   * @param lastCountedAt when this client last counted an answer or an error
   */
  isServiceSilentTooLong(lastCountedAt: number): boolean {
    const {lastAt, longestPauseMs} = this.answers
    // The limit keeps the engine from ending the run as idle first.
    const usualPauseMs = Math.min(2 * longestPauseMs, this.idleTimeoutMs / 2)
    const silenceMs = clock() - Math.max(lastCountedAt, lastAt)
    return silenceMs > Math.max(this.minAgeMs, usualPauseMs)
  }
}
