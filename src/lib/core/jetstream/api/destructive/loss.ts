import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import type {StreamInfo} from '../streams.ts'

/** The data that a server removes because of a request. */
export type Loss = {
  /** Number of messages; the maximum if `estimated` is set. */
  messages: Integer
  /** Describes the deleted messages if their exact number is not known: `older messages`. */
  estimated?: string
  /** Number of consumers that lose their position. */
  positions: number
  /**
   * The messages that an interest stream deletes at most, if these consumers are deleted for being
   * inactive.
   */
  later?: Integer
  /** The streams that lose messages although the request is about another one. */
  otherStreams?: string[]
  /** What could not be found out: `whether JOBS is a work queue`. */
  unchecked?: string
}

export const NO_LOSS: Loss = {messages: 0, positions: 0}

export const isLoss = ({messages, positions}: Loss): boolean => messages > 0 || positions > 0

export const lossOfExactly = (messages: Integer): Loss => ({messages, positions: 0})

export const lossOfAtMost = (messages: Integer, estimated: string): Loss =>
  messages > 0 ? {messages, estimated, positions: 0} : NO_LOSS

/** Consumers that the server will delete when they are inactive. */
export const whenInactive = (consumers: number, {config, state}: StreamInfo): Loss => ({
  messages: 0,
  positions: consumers,
  later: consumers > 0 && config.retention === 'interest' ? state.messages : undefined,
})

/** Adds losses that have no message in common. */
export function addLosses(losses: Loss[]): Loss {
  const deleting = losses.filter(({messages}) => messages > 0)
  const isEstimated = deleting.some(({estimated}) => estimated !== undefined)
  const kinds = new Set(deleting.map(({estimated = 'own messages'}) => estimated))
  const otherStreams = new Set(losses.flatMap((loss) => loss.otherStreams ?? []))
  const unchecked = losses.flatMap((loss) => loss.unchecked ?? [])

  return {
    messages: losses.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0),
    estimated: isEstimated ? [...kinds].join(' and ') : undefined,
    positions: losses.reduce((sum, {positions}) => sum + positions, 0),
    later: losses.find((loss) => loss.later !== undefined)?.later,
    otherStreams: otherStreams.size > 0 ? [...otherStreams] : undefined,
    unchecked: unchecked.length > 0 ? unchecked.join(', and ') : undefined,
  }
}

/**
 * Combines losses of one stream that can be the same messages.
 *
 * @param stored the number of its messages
 */
export function mergeLosses(losses: Loss[], stored: Integer): Loss {
  const sum = addLosses(losses)
  const deleting = losses.filter(({messages}) => messages > 0)
  if (deleting.length < 2) return sum
  const estimated = deleting.find((loss) => loss.estimated)?.estimated ?? 'older messages'
  return {...sum, messages: minInteger(sum.messages, stored), estimated}
}
