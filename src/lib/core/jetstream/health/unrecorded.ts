import {covers, overlap} from '#core/message/subject.ts'
import {counted, shortList} from '#core/output/human.ts'
import type {StreamConfig} from '../api/streams.ts'
import {countExhausted, type Deliveries, describeGivingUp} from './consumer.ts'
import {CONSUMER_ADVISORIES, LIMIT_REACHED} from './dead-letters.ts'

/** `subject` is where servers report that the consumer has reached its delivery limit. */
export type LimitedConsumer = {title: string; subject: string; exhausted: number}

export const listLimited = (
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
export function unrecorded(
  consumers: LimitedConsumer[],
  streams: Pick<StreamConfig, 'subjects' | 'retention'>[],
): string | undefined {
  // There can be thousands of consumers and streams, but few streams store reports.
  const stored = streams
    .filter(({retention}) => retention !== 'interest')
    .flatMap(({subjects = []}) => subjects)
    .filter((subject) => overlap(subject, `${CONSUMER_ADVISORIES}.>`))
  const lost = consumers.filter(({subject}) => !stored.some((one) => covers(one, subject)))
  if (lost.length === 0) return undefined

  const losses = lost
    .filter(({exhausted}) => exhausted > 0)
    .map(
      ({title, exhausted}) =>
        `${title} ${describeGivingUp(exhausted)}, which a new stream will not list`,
    )
  const evidence = `${counted(lost.length, 'consumer')} with a delivery limit, and no stream for dead letters`
  return [evidence, ...shortList(losses, 3)].join('; ')
}
