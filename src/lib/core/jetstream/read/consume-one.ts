import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {parseInteger} from '#core/base/integers.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {headerBlock} from '#core/wire/internals.ts'
import type {JetStreamApi} from '../api/api.ts'
import {consumerInfo} from '../api/consumers.ts'
import {createFrame, type DirectMessage, parseStoredTime} from './direct-message.ts'
import {LONG_SEQUENCE_TOKEN, SHORT_SEQUENCE_TOKEN, SHORT_TOKENS} from './protocol/delivery.ts'
import type {MessageQuery} from './stored-message.ts'
import {createConsumer, removeConsumer} from './temporary.ts'

/**
 * Gets a message with a temporary consumer. Unlike a get, that adds nothing to its size, so even a
 * message of `max_payload` can pass a leaf node connection. Use it only for the retention policy
 * `limits`: in other streams, a consumer can delete messages.
 *
 * @returns undefined if there is no such message
 */
export async function consumeOne(
  api: JetStreamApi,
  givenStream: string,
  query: MessageQuery,
  {headersOnly = false} = {},
): Promise<DirectMessage | undefined> {
  const isLast = 'last_by_subj' in query
  const subject = isLast ? query.last_by_subj : query.next_by_subj
  const {name, stream, pending} = await createConsumer(api, {
    stream: givenStream,
    subjects: subject ? [subject] : [],
    start: isLast ? {last: true} : {sequence: query.seq},
    headersOnly,
  })

  try {
    const message = pending > 0 ? await pullUntilReceived(api, stream, name) : undefined
    // If the message with a requested sequence is deleted, the consumer delivers a later one.
    const wantsExactSequence = !isLast && !subject
    return wantsExactSequence && message?.delivered.sequence !== query.seq ? undefined : message
  } finally {
    await removeConsumer(api, stream, name)
  }
}

/** After this time without a message, the consumer is asked whether it has got the request. */
const LOST_PULL_CHECK_MS = 1000

/**
 * In a cluster, a request that follows the creation at once can be lost. It is repeated only if the
 * consumer has not got it, because a second one would return the next message.
 */
async function pullUntilReceived(api: JetStreamApi, stream: string, consumer: string) {
  const first = pull(api, stream, consumer)
  const repeatIfLost = async () => {
    const info = await ifSuccessful(consumerInfo(api.asOptional, stream, consumer))
    const isLost = info?.delivered?.consumer_seq === 0 && info.num_waiting === 0
    return isLost ? pull(api, stream, consumer) : first
  }
  return (await waitAtMost(LOST_PULL_CHECK_MS, first)) ?? Promise.race([first, repeatIfLost()])
}

async function pull(
  {connection, prefix, timeout}: JetStreamApi,
  stream: string,
  consumer: string,
): Promise<DirectMessage> {
  // The request needs its own subscription. The message arrives with its original subject, so the
  // shared inbox of nats.js could not match it to the request.
  const message = await connection.request(
    `${prefix}.CONSUMER.MSG.NEXT.${stream}.${consumer}`,
    '',
    {timeout, noMux: true},
  )
  if (!message.reply) throw new CliError(`the consumer failed: ${message.headers?.description}`)

  const tokens = message.reply.split('.')
  const sequenceToken = tokens.length === SHORT_TOKENS ? SHORT_SEQUENCE_TOKEN : LONG_SEQUENCE_TOKEN
  const [sequence = '', _consumerSequence, nanoseconds = ''] = tokens.slice(sequenceToken)
  const time = formatTime(nanoseconds)
  const headers = Buffer.from(headerBlock(message) ?? [])
  // `pending` and `previous` are 0, as for a direct get of a single message.
  return {
    frame: createFrame(message.subject, headers, Buffer.from(message.data)),
    delivered: {sequence: parseInteger(sequence) ?? 0, pending: 0, ...parseStoredTime(time)},
    time,
    stream,
    previous: 0,
  }
}

/** RFC 3339, as the server writes it. */
function formatTime(nanoseconds: string): string {
  const date = new Date(1000 * Number(nanoseconds.slice(0, -9)))
  const fraction = `.${nanoseconds.slice(-9)}`.replace(/\.?0+$/, '')
  return date.toISOString().replace('.000', fraction)
}
