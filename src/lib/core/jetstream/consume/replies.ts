import type {NatsConnection} from '@nats-io/nats-core'
import {isDenied, UsageError} from '#core/base/errors.ts'
import {retry} from '#core/base/retry.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {ConsumerConfig, ConsumerInfo} from '../api/consumers.ts'

/** Without a confirmation in this time, an acknowledgement is sent again. */
const LATE_MS = 1000
const RETRY_MS = 250
/** How long a lost connection or an election may delay an acknowledgement. */
const OUTAGE_MS = 30_000
/** The longest time between two "in progress". It also applies if the ack wait is unknown. */
const PROGRESS_MS = 1000
const PROGRESS_PER_ACK_WAIT = 3

/** The body of a negative acknowledgement, with a delay in milliseconds (ADR-15). */
export const encodeNak = (delay: number): string =>
  delay > 0 ? `-NAK {"delay":${BigInt(Math.round(Math.min(delay * 1e6, 2 ** 62)))}}` : '-NAK'

/** @throws UsageError if the consumer cannot redeliver one message and not the next */
export function requireSingleAcks({stream_name: stream, name, config}: ConsumerInfo): void {
  const {ack_policy: policy = 'explicit', max_ack_pending: maxPending} = config
  if (policy === 'explicit' || (policy === 'all' && maxPending === 1)) return

  throw new UsageError(
    `--command would lose failed messages: the ack policy of ${stream} > ${name} is ${policy}`,
    'use a consumer with --ack explicit',
  )
}

/**
 * Sends "in progress" until the returned function is called.
 *
 * @param listReplies returns the reply subjects of the messages that must not be redelivered
 */
export function reportProgress(
  connection: NatsConnection,
  {ack_wait: ackWait, backoff}: ConsumerConfig,
  listReplies: () => string[],
): () => void {
  const intervals = [ackWait, ...(backoff ?? [])]
    .map((wait) => Number(wait) / 1e6 / PROGRESS_PER_ACK_WAIT)
    .filter((interval) => interval > 0)

  const send = () => {
    if (connection.isClosed() || connection.isDraining()) return
    for (const reply of listReplies()) connection.publish(reply, '+WPI')
  }
  const timer = setInterval(send, Math.min(PROGRESS_MS, ...intervals))
  return () => clearInterval(timer)
}

/**
 * Sends an acknowledgement of any kind, and repeats it until the server confirms it.
 *
 * @returns false without a confirmation: a server that has crashed may have lost the message
 * @throws CliError (4) if this user may not acknowledge; the reason of the signal
 */
export async function sendConfirmed(
  connection: NatsConnection,
  reply: string,
  body: string,
  signal: AbortSignal,
): Promise<boolean> {
  const send = (attempt: number) => {
    if (attempt > 1) checkLiveness(connection)
    return connection.request(reply, body, {timeout: LATE_MS})
  }

  try {
    await retry(send, {
      timeout: OUTAGE_MS,
      interval: RETRY_MS,
      signal,
      shouldRetry: (error) => !isDenied(error) && !connection.isClosed(),
    })
    return true
  } catch (error) {
    if (isDenied(error)) throw error
    signal.throwIfAborted()
    return false
  }
}
