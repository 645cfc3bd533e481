import {type Integer, minus, plus} from '#core/base/integers.ts'
import {isTime, serverClock} from '#core/output/human.ts'
import type {ConsumerInfo} from '../../api/consumers.ts'
import type {StreamInfo} from '../../api/streams.ts'
import type {Subject} from '../../api/subject-list.ts'

/** The time between two samples. */
export const INTERVAL_MS = 2000

/** A stream and its consumers at one time. */
export type Sample = {info: StreamInfo; consumers: ConsumerInfo[]}

/** The next message that a consumer will deliver; its time in milliseconds since the epoch. */
export type NextMessage = {
  seq: Integer
  time: number
  /** In nanoseconds; Infinity for `never`. */
  ttl?: number
}

/** A sample, and what else is known. Only users of the account can look at the messages. */
export type StreamObservation = Sample & {
  earlier?: Sample
  /** By the name of the consumer. */
  next?: Map<string, NextMessage>
  subjects?: Subject[]
}

/** Adds the present time where it is missing: servers before 2.10 do not report theirs. */
export function createSample(info: StreamInfo, consumers: ConsumerInfo[]): Sample {
  const now = new Date().toISOString()
  return {
    info: {ts: now, ...info},
    consumers: consumers.map((consumer) => ({ts: now, ...consumer})),
  }
}

/** The number of messages that a consumer has not delivered, or that are not acknowledged. */
export const countBacklog = ({num_pending = 0, num_ack_pending = 0}: ConsumerInfo): number =>
  Number(plus(num_pending, num_ack_pending))

/** False if a consumer cannot be reached, or if the server uses it to copy messages. */
export const hasPosition = ({created, delivered, config}: ConsumerInfo): boolean =>
  isTime(created) && delivered !== undefined && !config.sourcing

/** The subject filters of a consumer; empty if it receives everything. */
export const getFilters = ({config}: ConsumerInfo): string[] =>
  config.filter_subject ? [config.filter_subject] : (config.filter_subjects ?? [])

/** Sequences can be too large for a number, but their differences are not. */
export const subtract = (a: Integer = 0, b: Integer = 0): number => Number(minus(a, b))

/** Milliseconds between a time and a sample; 0 if the time is later or invalid. */
export const measureAge = (info: {ts?: string}, time: string | undefined): number =>
  Math.max(0, serverClock(info) - Date.parse(time ?? '') || 0)
