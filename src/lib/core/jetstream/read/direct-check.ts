// The server passes each direct get to the stream or to one of its mirrors, at random, and a mirror
// can be behind. A message names its stream, but "not found" does not. That is therefore confirmed
// with a neighbouring message of the stream, or with the state, which only the stream reports.

import {type Integer, minInteger, minus} from '#core/base/integers.ts'
import {canListDeleted} from '../api/response-size.ts'
import type {StreamSummary} from '../api/stream-state.ts'
import {infoFromAnyReplica, isFromLeader} from '../api/streams.ts'
import {countSubjects} from '../api/subject-list.ts'
import type {DirectMessage} from './direct-message.ts'
import {type GetTarget, ignoreUnavailable, sendDirect} from './get-source.ts'
import type {MessageQuery} from './stored-message.ts'

/** Checks the responses to direct gets for a stream with one replica. */
export class DirectCheck {
  private readonly source: GetTarget
  /** Concurrent checks share this request. */
  private findingNewest: Promise<Integer | undefined> | undefined

  constructor(source: GetTarget) {
    this.source = source
  }

  /** Whether it is certain that the stream itself would respond with this message, or with none. */
  async isCurrent(
    query: MessageQuery,
    message: DirectMessage | undefined,
    state: StreamSummary,
  ): Promise<boolean> {
    if (message) return message.stream === this.source.stream
    if ('last_by_subj' in query) return this.isSubjectEmpty(query.last_by_subj)

    const {seq, next_by_subj: subject} = query
    // The stream itself had no such message when its state was read.
    if (seq > state.lastSequence) return true
    return subject ? this.hasNoMessageFrom(seq, subject, state) : this.isSequenceMissing(seq, state)
  }

  /** True if the stream itself, not a mirror, shows that it has no message with this sequence. */
  private async isSequenceMissing(seq: Integer, state: StreamSummary): Promise<boolean> {
    const next = await this.getNeighbour({seq, next_by_subj: '>'})
    if (!next) return this.hasNoMessageFrom(seq, '>', state)
    return next.stream === this.source.stream && next.delivered.sequence > seq
  }

  /** True if the stream itself, not a mirror, shows that the subject is empty from `seq` on. */
  private async hasNoMessageFrom(
    seq: Integer,
    subject: string,
    state: StreamSummary,
  ): Promise<boolean> {
    // Servers find no last message on `>` if the last sequence is deleted. The list of deleted
    // sequences shows it instead, if that fits into a response.
    const {firstSequence, lastSequence, messages} = state
    const roughlyDeleted = minus(minus(lastSequence, firstSequence), messages)
    if (subject === '>' && canListDeleted(this.source.api, roughlyDeleted, lastSequence)) {
      this.findingNewest ??= findNewest(this.source, lastSequence).finally(() => {
        this.findingNewest = undefined
      })
      const newest = await this.findingNewest
      return newest !== undefined && newest < seq
    }

    const last = await this.getNeighbour({last_by_subj: subject})
    if (!last) return this.isSubjectEmpty(subject)
    return last.stream === this.source.stream && last.delivered.sequence < seq
  }

  /** False if the user may not ask for the state of the stream, or no leader has answered. */
  private async isSubjectEmpty(subject: string): Promise<boolean> {
    const {api, stream} = this.source
    return (await api.ifPermitted((api) => countSubjects(api, stream, subject))) === 0
  }

  /** Undefined if no message is found, and also if the direct get is not possible. */
  private getNeighbour(query: MessageQuery) {
    return sendDirect(this.source, query).catch(ignoreUnavailable)
  }
}

/** The newest sequence up to `last` whose message is not deleted, or 0. Undefined without a leader. */
async function findNewest({api, stream}: GetTarget, last: Integer): Promise<Integer | undefined> {
  const info = await infoFromAnyReplica(api, stream, api.timeout, {deleted_details: true})
  if (!isFromLeader(info)) return undefined
  const {state} = info
  const deleted = new Set(Array.isArray(state.deleted) ? state.deleted : [])
  let newest = minInteger(last, state.last_seq)
  while (deleted.has(newest)) newest = minus(newest, 1)
  return newest < state.first_seq ? 0 : newest
}
