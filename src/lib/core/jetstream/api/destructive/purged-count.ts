import {type Integer, plus} from '#core/base/integers.ts'
import {counted} from '#core/output/human.ts'

/** The number of deleted messages. It is unknown if the purge was repeated after an error. */
export type PurgedCount = Integer | undefined

export const addPurged = (counts: PurgedCount[]): PurgedCount =>
  counts.includes(undefined) ? undefined : (counts as Integer[]).reduce(plus, 0)

/** `3 messages`, or without a count `the messages`. */
export const describePurged = (count: PurgedCount, noun: string): string =>
  count === undefined ? `the ${noun}s` : counted(count, noun)
