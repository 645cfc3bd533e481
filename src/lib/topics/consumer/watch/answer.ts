import type {Integer} from '#core/base/integers.ts'
import {isObject, tryJson} from '#core/base/json.ts'
import {parseNanoseconds} from '#core/base/units.ts'
import {Delivery} from '#core/jetstream/read/protocol/delivery.ts'
import type {Frame} from '#core/wire/scanner.ts'

/** The answer of a worker to a delivery. */
export type Answer = {
  type: 'ack' | 'nak' | 'term' | 'progress'
  /** Of the message in its stream. */
  sequence: Integer
  consumer_sequence: number
  /** How often the message was delivered, including this time. */
  deliveries: number
  /** For `nak`: the nanoseconds until the message is to be redelivered. */
  delay?: Integer
  /** For `term`. */
  reason?: string
}

/** The subjects on which the server expects answers. Newer servers can add a domain and account. */
export const listAnswerSubjects = (stream: string, consumer: string): string[] => [
  `$JS.ACK.${stream}.${consumer}.*.*.*.*.*`,
  `$JS.ACK.*.*.${stream}.${consumer}.*.*.*.*.>`,
]

/** The domain (`_` for none) and the hash of the account, if the subject of an answer has them. */
export function readOwner(subject: string): {domain: string; account: string} | undefined {
  const [, , domain = '', account = '', ...rest] = subject.split('.')
  return rest.length > 5 ? {domain, account} : undefined
}

const delivery = new Delivery()

const isCount = (value: number) => value > 0 && Number.isSafeInteger(value)

/** Returns undefined for a message that the server ignores, too. */
export function readAnswer(frame: Frame): Answer | undefined {
  const {chunk, subjectStart, subjectEnd, start, end} = frame
  delivery.read({chunk, replyStart: subjectStart, replyEnd: subjectEnd})
  const {sequence, consumerSequence, deliveries} = delivery
  const body = readBody(chunk.toString('utf8', start, end))
  // Any client can publish on these subjects.
  const isValid = sequence > 0 && isCount(consumerSequence) && isCount(deliveries)
  if (!body || !isValid) return undefined

  const {type, delay, reason} = body
  return {type, sequence, consumer_sequence: consumerSequence, deliveries, delay, reason}
}

function readBody(body: string): Pick<Answer, 'type' | 'delay' | 'reason'> | undefined {
  if (body === '+ACK' || body === '' || body === '+OK' || body.startsWith('+NXT')) {
    return {type: 'ack'}
  }
  if (body === '+WPI') return {type: 'progress'}
  if (body.startsWith('-NAK')) return {type: 'nak', delay: readDelay(body.slice(4).trim())}
  if (body.startsWith('+TERM')) return {type: 'term', reason: body.slice(5).trim() || undefined}
  return undefined
}

/** Reads `{"delay":5000000000}` or `5s`. */
function readDelay(text: string): Integer | undefined {
  const json = tryJson(text)
  const delay = isObject(json) ? json.delay : parseNanoseconds(text)
  const isNumber = typeof delay === 'number' || typeof delay === 'bigint'
  return isNumber && delay > 0 ? delay : undefined
}
