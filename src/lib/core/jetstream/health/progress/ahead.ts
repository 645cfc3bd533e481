import {formatNumber, isTime} from '#core/output/human.ts'
import type {ConsumerInfo} from '../../api/consumers.ts'
import type {StreamInfo} from '../../api/streams.ts'
import {critical, type HealthProblem} from '../health.ts'
import {hasPosition, INTERVAL_MS, measureAge, type StreamObservation, subtract} from './sample.ts'

// Finds consumers whose position is beyond the end of their stream.

/** Until its first delivery, a consumer is just before its start sequence, however high. */
const waitsForStart = ({config, delivered}: ConsumerInfo): boolean =>
  !delivered?.consumer_seq && subtract(config.opt_start_seq, delivered?.stream_seq) === 1

const hasComparablePosition = (consumer: ConsumerInfo): boolean =>
  hasPosition(consumer) && !waitsForStart(consumer)

const measureLead = (stream: StreamInfo, {delivered}: ConsumerInfo): number =>
  subtract(delivered?.stream_seq, stream.state.last_seq)

/** A consumer is asked after its stream, so it can seem ahead of a busy one. */
export const mayBeAhead = ({info, consumers}: StreamObservation): boolean =>
  consumers.some((consumer) => hasComparablePosition(consumer) && measureLead(info, consumer) > 0)

/** Finds the consumers that wait for a sequence beyond the end of their stream. */
export function findAhead({info, consumers, earlier}: StreamObservation): HealthProblem[] {
  // Rules out that the stream has only grown since it was read. Either the consumer was beyond this
  // end in the earlier sample too, or, without that sample, stream and consumer are both idle.
  const isConfirmed = ({name, delivered}: ConsumerInfo) => {
    const before = earlier?.consumers.find((other) => other.name === name)
    if (before) return measureLead(info, before) > 0
    return [info.state.last_ts, delivered?.last_active]
      .filter(isTime)
      .every((time) => measureAge(info, time) >= INTERVAL_MS)
  }

  return consumers
    .filter(
      (consumer) =>
        hasComparablePosition(consumer) && measureLead(info, consumer) > 0 && isConfirmed(consumer),
    )
    .map((consumer) => {
      const position = formatNumber(consumer.delivered?.stream_seq ?? 0)
      const evidence = `is at sequence ${position}, but the stream ends at ${formatNumber(info.state.last_seq)}`
      return {...critical('ahead', evidence), consumer: consumer.name}
    })
}
