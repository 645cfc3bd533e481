// Encoding each message would take longer than sending it. So a client encodes one template, copies
// it into blocks of many messages, and overwrites only the bytes that differ, such as a number.
// Those are zeros in the template, and have the same width in every message.

import {nuid} from '@nats-io/nats-core'
import {CliError, PAYLOAD_LIMITS_TEXT} from '#core/base/errors.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {type FrameMessage, Frames, layout, type Vary, writeDigits} from '#core/wire/frames.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'
import {subjectDigits, subjectOrder} from '../plan/subjects.ts'
import type {BenchClient} from './client.ts'
import {varyBody} from './random-bytes.ts'

/** The offsets of the parts of a message, from the start of its PUB operation. */
export type Layout = {
  subjectEnd: number
  replyEnd: number
  headers: number
  body: number
}

/**
 * A message, and functions that set the bytes in which its copies differ. Each function in `vary`
 * is called once with the layout, and returns a `Vary`. `Vary(block, at, index)` is called for each
 * copy, and changes message number `index` of the benchmark, which begins at `at` in `block`.
 */
export type FrameTemplate = {message: FrameMessage; vary: ((offsets: Layout) => Vary)[]}

/**
 * The template of the messages of a plan, whose subjects and message IDs can differ.
 *
 * @param headers additional headers, as `NAME:VALUE`
 */
export function createTemplate(
  client: BenchClient,
  plan: BenchmarkSettings,
  data: Uint8Array,
  {headers = [], ids = messageIds(client, plan)}: {headers?: string[]; ids?: MessageIds} = {},
): FrameTemplate {
  const {subject = '', subjects, randomSubjects = false} = plan
  const headerBlock = encodeHeaders(
    parseHeaders([...(plan.headers ?? []), ...(ids ? [ids.header] : []), ...headers]),
  )
  const message = {subject, headers: headerBlock, data}
  // The body comes first, because a workload can overwrite a part of it with a stamp.
  const vary: FrameTemplate['vary'] = plan.randomPayload ? [varyBody(data.length)] : []
  if (ids && headerBlock) vary.push((offsets) => ids.vary(offsets.headers, headerBlock))
  if (subjects === undefined) return {message, vary}

  const order = subjectOrder(subjects, randomSubjects)
  const digits = subjectDigits(subjects)
  vary.push(
    ({subjectEnd}) =>
      (operations, at, index) =>
        writeDigits(operations, at + subjectEnd, digits, order(index)),
  )
  return {message: {...message, subject: `${subject}.${'0'.repeat(digits)}`}, vary}
}

/**
 * Encodes a template. `bytes` is the size of the headers and body, which results count.
 * `frames.size` also includes the subject and the rest of the operation.
 *
 * @param maxPerBlock how many operations are prepared at a time
 * @throws CliError if the message is too large for the server
 */
export function createFrames(
  client: BenchClient,
  {message, vary}: FrameTemplate,
  maxPerBlock?: number,
) {
  const bytes = message.data.length + (message.headers?.length ?? 0)
  checkSize(client, bytes)
  const offsets = layout(message)
  const variations = vary.map((create) => create(offsets))
  const varyAll = variations.length > 0 ? variations.reduce(combine) : undefined
  return {frames: new Frames(message, varyAll, maxPerBlock), bytes}
}

const combine =
  (first: Vary, second: Vary): Vary =>
  (block, at, index) => {
    first(block, at, index)
    second(block, at, index)
  }

/**
 * The server closes connections that send larger messages.
 *
 * @param size of headers and body
 */
export function checkSize({connection}: BenchClient, size: number): void {
  const limit = connection.info?.max_payload ?? Infinity
  if (size > limit) {
    throw new CliError(
      `a message of ${size} bytes, headers included, exceeds the maximum payload of the server (${limit})`,
      {
        hint: `reduce --size, or raise ${PAYLOAD_LIMITS_TEXT}`,
      },
    )
  }
}

const RUN_DIGITS = 4
const NUMBER_DIGITS = 10

type MessageIds = ReturnType<typeof messageIds>

/**
 * Unique message IDs: a nuid of the client, the run, and the number of the message. Undefined
 * without --dedup.
 */
export function messageIds(client: BenchClient, plan: BenchmarkSettings) {
  if (!plan.stream?.dedup) return undefined

  const prefix = `${nuid.next()}-`
  return {
    header: `Nats-Msg-Id:${prefix}${'0'.repeat(RUN_DIGITS + NUMBER_DIGITS)}`,
    vary(start: number, headers: Uint8Array): Vary {
      const end = start + findDigitsEnd(headers, prefix, RUN_DIGITS + NUMBER_DIGITS)
      return (block, at, index) => {
        const {number, share} = client.currentRun
        // The warm-up has the number -1.
        writeDigits(block, at + end - NUMBER_DIGITS, RUN_DIGITS, number + 1)
        writeDigits(block, at + end, NUMBER_DIGITS, index - share.first)
      }
    },
  }
}

/** The end of the digits that follow `text` in a header block. */
export const findDigitsEnd = (headers: Uint8Array, text: string, digits: number): number =>
  Buffer.from(headers).indexOf(text) + text.length + digits
