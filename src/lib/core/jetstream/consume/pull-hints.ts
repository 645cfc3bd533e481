// What `Pull` reports if messages do not arrive, or if it ends while it is pinned.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {formatNumber, goDuration} from '#core/output/human.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ConsumerInfo, isAtMaxAckPending} from '../api/consumers.ts'
import {adviceCommand, describeHigherLimit, formatCommands} from '../health/advice.ts'
import {consumerProblems, describeBlocked} from '../health/consumer.ts'
import type {ConsumerStatus} from './look-up.ts'

const DEFAULT_PIN_MS = 120_000

type LateMessages = {
  received: number
  count: number
  /** How long none has arrived: `5s` */
  time: string
  info: Exclude<ConsumerStatus, 'gone'>
}

/** The error if messages did not arrive in time, with the probable reason. */
export function createLateError({received, count, time, info}: LateMessages): CliError {
  const message =
    received > 0
      ? `received only ${formatNumber(received)} of ${formatNumber(count)} messages, then none for ${time}`
      : `no message received within ${time}`
  // Scripts for the Go client recognize an empty fetch by the last word.
  return new CliError(`${message} (timeout)`, {
    exitCode: ExitCode.Timeout,
    hint: explainDelay(info),
  })
}

function explainDelay(info: LateMessages['info']): string {
  if (info === 'denied') return 'raise --timeout to wait longer'
  if (info === 'silent') return 'the consumer does not answer either: it may have no leader'

  // Ignore the missing client: that is this program, which has stopped waiting.
  const problem = consumerProblems(info).find(({check}) => check !== 'no-client')
  // Max ack pending explains the wait even where it is normal, and so not among the problems.
  if (problem || (info.num_pending && isAtMaxAckPending(info))) {
    const evidence = problem?.evidence ?? describeBlocked(info)
    const remedy = isAtMaxAckPending(info) ? `; ${suggestUnblocking(info)}` : ''
    return `consumer ${info.stream_name} > ${info.name} ${evidence}${remedy}`
  }
  if ((info.num_pending ?? 0) === 0) {
    return 'the consumer has no new messages; raise --timeout to wait longer'
  }

  const [group] = info.config.priority_groups ?? []
  if (info.priority_groups?.some((state) => state.group === group && state.pinned_client_id)) {
    return `only the pinned client gets messages; if it has exited, run: ${suggestUnpin(info)}`
  }

  return 'raise --timeout to wait longer'
}

function suggestUnblocking({stream_name: stream, name, config}: ConsumerInfo): string {
  const edit = shellLine`nats consumer edit ${stream} ${name} --max-pending LIMIT`
  return `acknowledge its messages when they are redelivered after the ack wait, or raise the limit with \`${edit}\`; ${describeHigherLimit(config)}`
}

function suggestUnpin({stream_name: stream, name, config}: ConsumerInfo): string {
  const [group = 'GROUP'] = config.priority_groups ?? []
  return shellLine`nats consumer unpin ${stream} ${name} ${group}`
}

/**
 * The warning of a client that ends while it is pinned (ADR-42). It does not unpin itself: that
 * request needs another permission, and removes the pin of whichever client has it by then.
 */
export function describeKeptPin(info: ConsumerInfo): string {
  const {stream_name: stream, name, config} = info
  const time = goDuration(Number(config.priority_timeout ?? 0) / 1e6 || DEFAULT_PIN_MS)
  return `${stream} > ${name} stays pinned to this client, so others get no messages for up to ${time}; release it: ${suggestUnpin(info)}`
}

/** A hint for a consumer that has no messages because of its filters; otherwise undefined. */
export async function explainFilters(
  api: JetStreamApi,
  info: LateMessages['info'],
): Promise<string | undefined> {
  if (typeof info === 'string' || info.num_pending || info.num_ack_pending) return undefined
  // Nobody would read the hint, so it is not worth a request.
  if (isStderrDiscarded()) return undefined

  const {stream_name: stream, name, config} = info
  // Imported here, so that a command that gets its messages does not load these files.
  const {findUnlikelyFilters, readStreamForFilters} = await import('../change/plausibility.ts')
  const {inTime} = await import('../hints/failure.ts')
  const [found] = findUnlikelyFilters(
    config,
    await inTime(readStreamForFilters(api, stream, config)),
  )
  if (!found) return undefined

  const flags = found.correction ?? ['--filter', 'SUBJECT']
  return `${found.text} (change it: ${formatCommands([adviceCommand('consumer', 'edit', [stream, name], ...flags)])})`
}
