import {formatIsoTime} from '#core/base/units.ts'
import {type MessageRecord, toRecord} from '#core/message/record.ts'
import type {Letter} from './letters.ts'
import {type LetterWithMessage, mayBeStored} from './messages.ts'

/** A dead letter with the facts about its message. */
export type LetterSummary = Letter & {
  /** False if the message is gone for good. */
  stored: boolean
  /** Why the message cannot be read: `no longer stored`. */
  problem?: string
  subject?: string
  /** Bytes of the body. */
  size?: number
  /** When the message was stored. */
  time?: string
}

export const toLetterSummary = ({letter, message, problem}: LetterWithMessage): LetterSummary => ({
  ...letter,
  stored: mayBeStored(problem),
  problem,
  subject: message?.message.subject,
  size: message?.message.data.length,
  time: message && formatIsoTime(Math.floor(message.time)),
})

/**
 * The JSON of a dead letter. `subject`, `time`, `size`, headers and body are those of its message,
 * if that is still stored.
 */
export type LetterRecord = Letter & {stored: boolean; problem?: string} & Partial<MessageRecord>

export function toLetterRecord({letter, message, problem}: LetterWithMessage): LetterRecord {
  if (!message) return {...letter, stored: mayBeStored(problem), problem}
  return {...letter, stored: true, ...toRecord(message.message, new Date(message.time))}
}
