import {deferred} from '@nats-io/nats-core'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {type Integer, toInteger} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import {type ApiError, isWrongSequence, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import type {PubAck} from '#core/jetstream/publish/outcome.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import type {Reporter} from '#core/output/reporter.ts'

const EXPECTED = 'Nats-Expected-Last-Subject-Sequence'
/** With one of these headers, the user has decided what the message may replace. */
const OWN_HEADERS = /^Nats-(Rollup|Schedule|Batch-Id|Expected-Last-.*)$/
const REPLACEABLE_HEADERS = /^Nats-(Schedule|Marker-Reason)$/
const MAX_ATTEMPTS = 12
const RETRY_MS = 10

/** A schedule without a final answer. */
type Pending = {attempts: number; done: ReturnType<typeof deferred<void>>; replacesOwn?: boolean}

/**
 * A schedule deletes all earlier messages of its subject (ADR-51). So it expects an empty subject,
 * and is sent again if the server names a message that may be replaced.
 */
export class ScheduleGuard {
  private readonly api: JetStreamApi
  private readonly reporter: Reporter
  /** By subject. The schedules of one subject are sent one at a time, so that the last one stays. */
  private readonly pending = new Map<string, Pending>()
  /** The stream and sequence of each schedule of this run. */
  private readonly stored = new Set<string>()
  private readonly warned = new Set<string>()

  constructor(api: JetStreamApi, reporter: Reporter) {
    this.api = api
    this.reporter = reporter
  }

  /** @param given the headers before those of the schedule flags are added */
  static applies(given: HeaderList = []): boolean {
    return !given.some(([name]) => OWN_HEADERS.test(name))
  }

  /** Resolves when an earlier schedule of the subject, or of any subject, has its final answer. */
  waitFor(subject?: string): Promise<unknown> {
    const all = subject === undefined ? [...this.pending.values()] : [this.pending.get(subject)]
    return Promise.all(all.map((pending) => pending?.done))
  }

  /** To be called before the schedule is sent. */
  begin(message: Outgoing): void {
    this.pending.set(message.subject, {attempts: 1, done: deferred()})
    expectSequence(message, 0)
  }

  /** To be called with the final answer; without an acknowledgement if it was refused. */
  end({subject}: Outgoing, ack?: PubAck): void {
    const pending = this.pending.get(subject)
    if (!pending) return

    if (ack) this.stored.add(`${ack.stream} ${ack.seq}`)
    if (ack && pending.replacesOwn) {
      this.warnOnce(
        'own',
        `only the last schedule on "${subject}" is kept: give each schedule its own subject`,
      )
    }
    this.pending.delete(subject)
    pending.done.resolve()
  }

  /** Whether an error is the answer to the expectation of the guard. */
  isConflict({subject, headers}: Outgoing, error: CliError): error is ApiError {
    const isGuarded = this.pending.has(subject) && headers?.some(([name]) => name === EXPECTED)
    return isGuarded === true && isWrongSequence(error)
  }

  /**
   * Prepares the next attempt after a conflict.
   *
   * @throws CliError (8) if the schedule would delete messages, or the subject keeps changing
   */
  async resolve(message: Outgoing, conflict: ApiError): Promise<void> {
    const pending = this.pending.get(message.subject)!
    if (pending.attempts++ >= MAX_ATTEMPTS) {
      throw refuse(`other messages keep arriving on "${message.subject}"`, conflict)
    }

    // A replicated stream names no sequence while it is storing a message of the subject.
    const [, named] = /: (\d+)$/.exec(conflict.description) ?? []
    const sequence = named === undefined ? undefined : toInteger(BigInt(named))
    const isOwn = this.stored.has(`${conflict.stream} ${sequence}`)
    if (sequence === undefined) {
      await delay(RETRY_MS * pending.attempts)
    } else if (sequence === 0 || isOwn || (await this.mayReplace(message, conflict, sequence))) {
      pending.replacesOwn = isOwn
      expectSequence(message, sequence)
    }
  }

  /** Returns false if that message is gone. */
  private async mayReplace({subject}: Outgoing, conflict: ApiError, seq: Integer) {
    const {stream = ''} = conflict
    const read = async (api: JetStreamApi) => ({last: await getMessage(api, stream, {seq})})
    // The stream can be in another domain, or in an account that exports only its subjects.
    const found = await this.api.safetyCheck(read).catch((error) => {
      const {exitCode} = describeError(error)
      if (exitCode !== ExitCode.NotFound && exitCode !== ExitCode.NoResponders) throw error
    })
    if (!found) {
      const unchecked = this.api.isMinimal ? '--minimal-requests does not' : 'this user cannot'
      this.warnOnce(
        'denied',
        `the schedule replaces all messages on "${subject}", and ${unchecked} check whether there are any`,
      )
      return true
    }

    const {last} = found
    if (!last) return false
    if (toMessage(last).headers?.some(([name]) => REPLACEABLE_HEADERS.test(name))) return true

    // Such a stream refuses the schedule by itself, with the right reason.
    const info = await this.api.optional((api) => streamInfo(api, stream))
    if (info && !info.config.allow_msg_schedules) return true
    throw refuse(`it would delete the messages that ${stream} has on "${last.subject}"`, conflict)
  }

  private warnOnce(kind: string, text: string): void {
    if (!this.warned.has(kind)) this.reporter.warn(text)
    this.warned.add(kind)
  }
}

function expectSequence(message: Outgoing, sequence: Integer): void {
  const others = (message.headers ?? []).filter(([name]) => name !== EXPECTED)
  message.headers = [...others, [EXPECTED, String(sequence)]]
}

const refuse = (reason: string, cause: ApiError) =>
  new CliError(`the schedule was not stored: ${reason}`, {
    exitCode: ExitCode.Conflict,
    hint: 'publish the schedule to a separate subject; to delete those messages, add -H Nats-Rollup:sub',
    cause,
  })
