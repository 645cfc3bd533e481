import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {announceStdin} from '#core/message/body-notes.ts'
import type {Composer} from '#core/message/composer.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {counted, duration, formatNumber} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isGuardedSchedule, MAX_LOGGED_MESSAGES, type PublishFlags} from './flags.ts'
import {Publisher} from './publisher.ts'

type SendOptions = {
  timeout: number
  reconnectTimeout: number
  signal: AbortSignal
  reporter: Reporter
}

/**
 * Publishes without JetStream, and reports each message, or a summary of many.
 *
 * @returns `elapsed` is in nanoseconds
 */
export async function publishCore(
  nc: NatsConnection,
  composer: Composer,
  flags: PublishFlags,
  {timeout, reconnectTimeout, signal, reporter}: SendOptions,
): Promise<{messages: number; bytes: number; elapsed: number}> {
  let logged = 0
  const log = ({subject, data}: Outgoing) => {
    if (logged++ < MAX_LOGGED_MESSAGES) {
      reporter.notice(`Published ${data.length} bytes to "${subject}"`)
    }
  }

  const isBulk = composer.hasOneBody && flags.count > MAX_LOGGED_MESSAGES
  const publisher = new Publisher(nc, {
    reply: flags.reply,
    timeout,
    reconnectTimeout,
    signal,
    onLost: (lost) =>
      reporter.inform(`The connection broke; ${counted(lost, 'message')} may not have arrived`),
    onConfirmed: flags.quiet || isBulk ? undefined : log,
  })
  if (composer.fromStdin) announceStdin(reporter, flags.quiet)
  if (flags.count === Infinity && !flags.quiet) reporter.notice('Publishing until interrupted')

  const started = performance.now()
  const progress = isBulk && !flags.quiet ? new Progress(flags.count) : undefined
  try {
    const check = flags.ndjson ? (message: Outgoing) => refuseSchedule(message, flags) : undefined
    await publisher.publishAll(composer, {...flags, isBulk, progress, check})
  } catch (error) {
    progress?.finish()
    if (publisher.messages === 0 && !signal.aborted) throw error
    reporter.inform(`Published ${counted(publisher.messages, 'message')} before that`)
    throw toPartial(error, publisher)
  }

  progress?.finish()

  const elapsed = performance.now() - started
  const {messages, bytes} = publisher
  if ((isBulk || messages > MAX_LOGGED_MESSAGES) && !flags.quiet) {
    const rate = formatNumber(Math.round((messages / elapsed) * 1000))
    reporter.notice(`Published ${counted(messages, 'message')} in ${duration(elapsed)}; ${rate}/s`)
  }

  return {messages, bytes, elapsed: Math.round(elapsed * NS_PER_MS)}
}

/** Only an acknowledgement shows whether a schedule would delete the messages of its subject. */
function refuseSchedule({subject, headers}: Outgoing, flags: PublishFlags): void {
  if (!headers || !isGuardedSchedule(headers, flags)) return
  throw new UsageError(
    `the record for ${quote(subject)} is a schedule, which could delete other messages on its subject`,
    'add --jetstream, which checks that',
  )
}

/** After some messages were published, the exit code is 9 unless it is more specific. */
function toPartial(error: unknown, {messages, bytes}: Publisher): unknown {
  if (!(error instanceof CliError)) return error
  if (error.exitCode !== ExitCode.Failed && error.exitCode !== ExitCode.Usage) return error

  return new CliError(error.message, {
    exitCode: ExitCode.Partial,
    hint: error.hint,
    result: {messages, bytes},
  })
}
