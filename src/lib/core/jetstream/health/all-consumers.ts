import {describeError} from '#core/base/errors.ts'
import {counted} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {describeMissingConsumers, listConsumersOfStreams} from '../api/consumers.ts'
import {describeRefusal} from '../api/permissions.ts'
import type {StreamInfo} from '../api/streams.ts'
import {consumerWarnings} from './consumer.ts'

/**
 * Describes the problems of all consumers of these streams that the user may list, in the order of
 * the streams. A server that does not respond is the last problem.
 */
export async function listConsumerWarnings(
  api: JetStreamApi,
  streams: StreamInfo[],
): Promise<string[]> {
  const {listings, denied, failure} = await listConsumersOfStreams(api.asOptional, streams)
  const warnings = listings.flatMap((listing) => [
    ...listing.items.flatMap(consumerWarnings),
    ...describeMissingConsumers(listing.stream, listing),
  ])
  if (denied.length > 0) {
    const reason = describeRefusal(api, 'list them')
    warnings.push(
      `the consumers of ${counted(denied.length, 'stream')} were not checked: ${reason}`,
    )
  }
  return failure
    ? [...warnings, `cannot list all consumers: ${describeError(failure).message}`]
    : warnings
}
