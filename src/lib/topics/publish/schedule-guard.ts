// A schedule is a message that makes the server publish later. Storing it deletes all earlier
// messages of its subject (ADR-51). To prevent a loss, a schedule is first sent with a header that
// expects an empty subject. If the subject has messages, the server refuses the schedule, and names
// the sequence of the last one: this is a conflict. If that message may be replaced, the schedule
// is sent again, and expects this sequence.
import {deferred} from '@nats-io/nats-core'
import {followsGoClient} from '#core/base/compat.ts'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {type Integer, toInteger} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ApiError, isWrongSequence} from '#core/jetstream/api/api-error.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import type {PubAck} from '#core/jetstream/publish/outcome.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import type {Reporter} from '#core/output/reporter.ts'

const EXPECTED_SEQUENCE_HEADER = 'Nats-Expected-Last-Subject-Sequence'
/** These identify an earlier schedule, and a marker that the server left for deleted messages. */
const REPLACEABLE_HEADERS = /^Nats-(Schedule|Marker-Reason)$/
/** The last sequence of a subject without messages. */
const EMPTY_SUBJECT = 0
const MAX_ATTEMPTS = 12
const RETRY_MS = 10

/** A schedule that is neither stored nor finally refused. `answered` resolves when it is. */
type PendingSchedule = {
  attempts: number
  answered: ReturnType<typeof deferred<void>>
  /** Whether the sequence that it expects is that of a schedule that this command has stored. */
  replacesOneOfThisRun?: boolean
}

/** Keeps the schedules of one command from deleting other messages. */
export class ScheduleGuard {
  private readonly api: JetStreamApi
  private readonly reporter: Reporter
  /** By subject. The schedules of one subject are sent one at a time, so that the last one stays. */
  private readonly pending = new Map<string, PendingSchedule>()
  /** `STREAM SEQUENCE` of each schedule that this command has stored. */
  private readonly storedByThisRun = new Set<string>()
  private readonly warnedKinds = new Set<string>()

  constructor(api: JetStreamApi, reporter: Reporter) {
    this.api = api
    this.reporter = reporter
  }

  isPending(subject: string): boolean {
    return this.pending.has(subject)
  }

  /** Waits for the pending schedule of a subject, or without a subject for all pending ones. */
  waitForFinalAnswers(subject?: string): Promise<unknown> {
    const all = subject === undefined ? [...this.pending.values()] : [this.pending.get(subject)]
    return Promise.all(all.map((pending) => pending?.answered))
  }

  /** Adds the header that expects an empty subject. To be called before the schedule is sent. */
  begin(message: Outgoing): void {
    this.pending.set(message.subject, {attempts: 1, answered: deferred()})
    expectSequence(message, EMPTY_SUBJECT)
  }

  /** To be called with the final answer; without an acknowledgement if it was refused. */
  end({subject}: Outgoing, ack?: PubAck): void {
    const pending = this.pending.get(subject)
    if (!pending) return

    if (ack) this.storedByThisRun.add(`${ack.stream} ${ack.seq}`)
    if (ack && pending.replacesOneOfThisRun) {
      this.warnOnce(
        'own',
        `only the last schedule on "${subject}" is kept: give each schedule its own subject`,
      )
    }
    this.pending.delete(subject)
    pending.answered.resolve()
  }

  /** Whether an error is the answer to the expectation of the guard. */
  isConflict({subject, headers}: Outgoing, error: CliError): error is ApiError {
    const isGuarded =
      this.pending.has(subject) && headers?.some(([name]) => name === EXPECTED_SEQUENCE_HEADER)
    return isGuarded === true && isWrongSequence(error)
  }

  /**
   * Prepares the next attempt after a conflict: waits, or changes the expected sequence in the
   * headers of the message.
   *
   * @throws CliError (8) if the schedule would delete messages, or the subject keeps changing
   */
  async prepareRetry(message: Outgoing, conflict: ApiError): Promise<void> {
    const pending = this.pending.get(message.subject)!
    if (pending.attempts >= MAX_ATTEMPTS) {
      throw createRefusal(`other messages keep arriving on "${message.subject}"`, conflict)
    }
    pending.attempts++

    // The text is "wrong last sequence: 7". A replicated stream names no sequence while it is
    // storing a message of the subject.
    const [, lastSequenceText] = /: (\d+)$/.exec(conflict.description) ?? []
    if (lastSequenceText === undefined) {
      await delay(RETRY_MS * pending.attempts)
      return
    }

    const sequence = toInteger(BigInt(lastSequenceText))
    const isOfThisRun = this.storedByThisRun.has(`${conflict.stream} ${sequence}`)
    if (sequence !== EMPTY_SUBJECT && !isOfThisRun) {
      const verdict = await this.checkLastMessage(message, conflict, sequence)
      // With the old expectation, the next attempt is stored, or gets the new last sequence.
      if (verdict === 'gone') return
    }

    pending.replacesOneOfThisRun = isOfThisRun
    expectSequence(message, sequence)
  }

  /**
   * Reads the last message of the subject, which has the sequence `seq`.
   *
   * @returns `replace` if the schedule may replace it; `gone` if it was deleted meanwhile
   * @throws CliError (8) if the schedule must not replace it
   */
  private async checkLastMessage(
    {subject}: Outgoing,
    conflict: ApiError,
    seq: Integer,
  ): Promise<'replace' | 'gone'> {
    const {stream = ''} = conflict
    const last = await this.tryToRead(stream, seq)
    if (last === 'unreadable' && !followsGoClient()) {
      const reason = `it would delete the messages on "${subject}", which this user cannot read`
      throw createRefusal(reason, conflict)
    }
    if (last === 'unreadable') {
      const whoDoesNot = this.api.hasMinimalRequests
        ? '--minimal-requests does not'
        : 'this user cannot'
      this.warnOnce(
        'denied',
        `the schedule replaces all messages on "${subject}", and ${whoDoesNot} check whether there are any`,
      )
      return 'replace'
    }

    if (!last) return 'gone'
    const {headers} = toMessage(last)
    if (headers?.some(([name]) => REPLACEABLE_HEADERS.test(name))) return 'replace'

    // A stream that allows no schedules refuses the next attempt itself, with the right reason.
    const info = await this.api.optional((api) => streamSettings(api, stream))
    if (info && !info.config.allow_msg_schedules) return 'replace'
    throw createRefusal(
      `it would delete the messages that ${stream} has on "${last.subject}"`,
      conflict,
    )
  }

  /**
   * Returns undefined if the message does not exist, and `unreadable` if the request was refused,
   * or did not reach the stream. --minimal-requests omits it only if the schedule is then stored.
   */
  private async tryToRead(stream: string, seq: Integer) {
    const read = async (api: JetStreamApi) => ({message: await getMessage(api, stream, {seq})})
    // The stream can be in another domain, or in an account that exports only its subjects.
    const need = followsGoClient() ? 'safetyCheck' : 'ifPermitted'
    const response = await this.api[need](read).catch((error) => {
      const {exitCode} = describeError(error)
      if (exitCode !== ExitCode.NotFound && exitCode !== ExitCode.NoResponders) throw error
    })
    return response ? response.message : 'unreadable'
  }

  private warnOnce(kind: string, text: string): void {
    if (!this.warnedKinds.has(kind)) this.reporter.warn(text)
    this.warnedKinds.add(kind)
  }
}

function expectSequence(message: Outgoing, sequence: Integer): void {
  const others = (message.headers ?? []).filter(([name]) => name !== EXPECTED_SEQUENCE_HEADER)
  message.headers = [...others, [EXPECTED_SEQUENCE_HEADER, String(sequence)]]
}

const createRefusal = (reason: string, cause: ApiError) =>
  new CliError(`the schedule was not stored: ${reason}`, {
    exitCode: ExitCode.Conflict,
    hint: 'publish the schedule to a separate subject; to delete those messages, add -H Nats-Rollup:sub',
    cause,
  })
