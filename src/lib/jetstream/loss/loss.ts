import type {Integer} from '../../integers.ts'

/** The data that a change deletes. */
export type Loss = {
  /** Number of messages; the maximum if `estimated` is set. */
  messages: Integer
  /** Describes the deleted messages if their exact number is not known: `older messages`. */
  estimated?: string
  /** Number of consumers that lose their position. */
  positions: number
}

export const NO_LOSS: Loss = {messages: 0, positions: 0}
