import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import type {StreamInfo} from '../streams.ts'

/** The data that a server removes because of a request. */
export type Loss = {
  /** Number of messages; the maximum if `estimated` is set. */
  messages: Integer
  /**
   * Set if the exact number is not known. It names the deleted messages for the user:
   * `older messages`.
   */
  estimated?: string
  /** Number of consumers that lose their position. */
  positions: number
  /**
   * For an interest stream: the most messages that it deletes later, when the consumers in
   * `positions` are deleted for being inactive.
   */
  later?: Integer
  /** Nothing is deleted at once: the messages expire soon, or a consumer must become inactive. */
  isDelayed?: boolean
  /** The streams that lose messages although the request is about another one. */
  otherStreams?: string[]
  /** What could not be found out: `whether JOBS is a work queue`. */
  unchecked?: string
}

export const NO_LOSS: Loss = {messages: 0, positions: 0}

export const isLoss = ({messages, positions}: Loss): boolean => messages > 0 || positions > 0

export const isImmediateLoss = (loss: Loss): boolean => isLoss(loss) && !loss.isDelayed

export const lossOfExactly = (messages: Integer): Loss => ({messages, positions: 0})

export const lossOfAtMost = (messages: Integer, estimated: string): Loss =>
  messages > 0 ? {messages, estimated, positions: 0} : NO_LOSS

/** The loss if the server will delete this many consumers of a stream when they are inactive. */
export const lossOfInactiveConsumers = (consumers: number, {config, state}: StreamInfo): Loss => ({
  messages: 0,
  positions: consumers,
  later: consumers > 0 && config.retention === 'interest' ? state.messages : undefined,
  isDelayed: true,
})

/** Adds losses that have no message in common. Of `later`, only the first value is kept. */
export function addLosses(losses: Loss[]): Loss {
  const deleting = losses.filter(({messages}) => messages > 0)
  const isEstimated = deleting.some(({estimated}) => estimated !== undefined)
  // A loss with an exact number has no description, but needs one beside an estimated loss.
  const descriptions = new Set(deleting.map(({estimated = 'own messages'}) => estimated))
  const otherStreams = new Set(losses.flatMap((loss) => loss.otherStreams ?? []))
  const unchecked = losses.flatMap((loss) => loss.unchecked ?? [])

  return {
    messages: losses.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0),
    estimated: isEstimated ? [...descriptions].join(' and ') : undefined,
    positions: losses.reduce((sum, {positions}) => sum + positions, 0),
    later: losses.find((loss) => loss.later !== undefined)?.later,
    isDelayed: losses.some(isLoss) && !losses.some(isImmediateLoss),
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
  // The losses may overlap, so their sum is only an upper bound, even if each of them is exact.
  const estimated = deleting.find((loss) => loss.estimated)?.estimated ?? 'older messages'
  return {...sum, messages: minInteger(sum.messages, stored), estimated}
}
