import {nuid} from '@nats-io/nats-core'
import type {Integer} from '#core/base/integers.ts'
import {readWallClock} from '#core/base/wall-clock.ts'
import type {Message} from '../headers.ts'

/** What `--format` prints: a received message or an entry of a bucket, with its metadata. */
export type MessageToPrint = {
  message: Message
  /** When it was received or stored, in milliseconds since the epoch, with a fraction. */
  time: number
  stream?: string
  consumer?: string
  sequence?: Integer
  deliveries?: number
  pending?: number
  bucket?: string
  key?: string
  operation?: string
}

/** What a template is rendered with. */
export type TemplateValues = {
  /** The value of {{Count}}. */
  count: number
  /** The received message, in templates of `--format`. */
  printed?: MessageToPrint
  /** The request, in templates of `reply`. */
  request?: {subject: string; data: Uint8Array}
}

/**
 * Anything in a template that has a value: a function such as `Count`, a constant, a call, or a
 * whole `if` block. Its kind is known when it is compiled, so wrong arguments are found early.
 */
export type Expression = {
  kind: ValueKind
  evaluate: (values: TemplateValues) => TemplateValue
  /** Set only for a constant. */
  constantValue?: TemplateValue
  /** For `printf`, whose value has text of the template: that text, and the rest of a value. */
  written?: string
  evaluateInserted?: (values: TemplateValues) => string[]
}

/** The parts of a value that are not written in the template. */
export function evaluateInserted(expression: Expression, values: TemplateValues): string[] {
  if (expression.constantValue !== undefined) return []
  return expression.evaluateInserted?.(values) ?? [String(expression.evaluate(values))]
}

/** The text of the template that is part of a value. */
export const getWritten = ({constantValue, written = ''}: Expression): string =>
  String(constantValue ?? written)

/**
 * The functions that a template can use, by name. For one that takes a name in quotes, such as
 * {{Header "Type"}}, the entry creates the expression from that name.
 */
export type Vocabulary = Record<string, Expression | ((argument: string) => Expression)>

export const textFunction = (evaluate: Expression['evaluate']): Expression => ({
  kind: 'text',
  evaluate,
})
export const numberFunction = (evaluate: Expression['evaluate']): Expression => ({
  kind: 'number',
  evaluate,
})

const count = numberFunction((values) => values.count)

/** The functions without arguments in the templates of messages that are sent. */
export const builtins: Record<string, Expression> = {
  Count: count,
  Cnt: count,
  Time: textFunction(() => kitchenTime(new Date())),
  TimeStamp: textFunction(() => timestamp(new Date())),
  Unix: numberFunction(() => Math.floor(Date.now() / 1000)),
  UnixNano: numberFunction(unixNano),
  ID: textFunction(() => nuid.next()),
}

export const replyBuiltins: Record<string, Expression> = {
  Request: textFunction(({request}) => (request ? Buffer.from(request.data).toString() : '')),
}

/** A token of the request's subject; empty after the last one. */
export const subjectToken = (index: number): Expression =>
  textFunction(({request}) => request?.subject.split('.')[index] ?? '')

/** A time that is this much earlier than the last one shows that the clock was set back. */
const SET_BACK_NS = 1_000_000n
let lastUnixNano = 0n

/** People use this as a message ID, so it has all its digits, and each value is a new one. */
function unixNano(): bigint {
  const microseconds = BigInt(Math.round(readWallClock() * 1000))
  // The wall clock has only microseconds. The last three digits come from the monotonic clock.
  const now = microseconds * 1000n + (process.hrtime.bigint() % 1000n)
  const isNew = now > lastUnixNano || now < lastUnixNano - SET_BACK_NS
  lastUnixNano = isNew ? now : lastUnixNano + 1n
  return lastUnixNano
}

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'

/** Random text with a length between the two numbers. */
export function randomText(one: number, other: number): string {
  const shortest = Math.min(one, other)
  const longest = Math.max(one, other)
  let text = ''

  for (
    let left = shortest + Math.floor(Math.random() * (longest - shortest + 1));
    left > 0;
    left--
  ) {
    text += LETTERS[Math.floor(Math.random() * LETTERS.length)]
  }

  return text
}

/** `3:04PM`, local time. */
export function kitchenTime(now: Date): string {
  const hours = now.getHours()
  return `${hours % 12 || 12}:${twoDigits(now.getMinutes())}${hours < 12 ? 'AM' : 'PM'}`
}

/** RFC 3339 to the second, in local time with its offset. */
export function timestamp(now: Date): string {
  const offset = -now.getTimezoneOffset()
  const local = new Date(now.getTime() + offset * 60_000).toISOString().slice(0, 19)
  if (offset === 0) return `${local}Z`
  const minutes = Math.abs(offset)
  return `${local}${offset < 0 ? '-' : '+'}${twoDigits(Math.floor(minutes / 60))}:${twoDigits(minutes % 60)}`
}

const twoDigits = (n: number) => String(n).padStart(2, '0')

export type TemplateValue = string | number | bigint | boolean

/** `mixed` is the result of `and` or `or` with arguments of different kinds. */
export type ValueKind = 'text' | 'number' | 'boolean' | 'mixed'
