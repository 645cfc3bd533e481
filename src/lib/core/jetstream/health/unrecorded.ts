// A consumer gives up on a message that has reached `max_deliver`, and the server reports that in
// an advisory. Unless a stream stores these reports as dead letters, nobody can list such messages.
import {covers, overlap} from '#core/message/subject.ts'
import {counted, shortList} from '#core/output/human.ts'
import type {StreamConfig} from '../api/streams.ts'
import {countExhausted, type Deliveries, describeGivingUp} from './consumer.ts'
import {CONSUMER_ADVISORIES, LIMIT_REACHED} from './dead-letters.ts'

/** A consumer with `max_deliver`. */
export type LimitedConsumer = {
  title: string
  /** Where servers report that the consumer has given up on a message. */
  subject: string
  /** The number of messages that it has given up on so far. */
  exhausted: number
}

export const listLimitedConsumers = (
  stream: string,
  consumers: (Deliveries & {name: string})[],
): LimitedConsumer[] =>
  consumers
    .filter(({config: {max_deliver = -1, ack_policy}}) => max_deliver > 0 && ack_policy !== 'none')
    .map((consumer) => ({
      title: `${stream} > ${consumer.name}`,
      subject: `${LIMIT_REACHED}.${stream}.${consumer.name}`,
      exhausted: countExhausted(consumer),
    }))

/** Describes consumers that give up on messages although no stream stores their reports. */
export function describeUnrecorded(
  consumers: LimitedConsumer[],
  streams: Pick<StreamConfig, 'subjects' | 'retention'>[],
): string | undefined {
  // There can be thousands of consumers and streams, but few streams store reports. With
  // interest retention, a stream keeps no report that its consumers do not wait for.
  const storedSubjects = streams
    .filter(({retention}) => retention !== 'interest')
    .flatMap(({subjects = []}) => subjects)
    .filter((subject) => overlap(subject, `${CONSUMER_ADVISORIES}.>`))
  const withoutStream = consumers.filter(
    ({subject}) => !storedSubjects.some((one) => covers(one, subject)),
  )
  if (withoutStream.length === 0) return undefined

  // A stream for dead letters that is created now gets no reports of earlier messages.
  const lossTexts = withoutStream
    .filter(({exhausted}) => exhausted > 0)
    .map(
      ({title, exhausted}) =>
        `${title} ${describeGivingUp(exhausted)}, which a new stream will not list`,
    )
  const evidence = `${counted(withoutStream.length, 'consumer')} with a delivery limit, and no stream for dead letters`
  return [evidence, ...shortList(lossTexts, 3)].join('; ')
}
