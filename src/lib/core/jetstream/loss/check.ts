import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, minus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {formatNumber} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {consumerInfo} from '../api/consumers.ts'
import type {Loss} from '../api/destructive/loss.ts'
import type {ConsumerOperation, StreamOperation} from '../api/destructive/operation.ts'
import {type LeaderInfo, streamInfo} from '../api/streams.ts'
import {CONSUMER_FIELDS} from '../config/consumer-fields.ts'
import {listDifferences} from '../config/fields.ts'
import {withoutServerMetadata} from '../config/metadata.ts'
import {STREAM_FIELDS} from '../config/stream-fields.ts'
import {estimateLoss} from './estimate.ts'

export const conflict = (message: string) => new CliError(message, {exitCode: ExitCode.Conflict})

/**
 * Checks that the server still has the state for which a change was planned. The API has no
 * conditional requests, so call this immediately before the change.
 *
 * @param estimating the API with which the loss was estimated
 * @returns the stream, unless it does not exist yet
 * @throws CliError (8) if another client changed the configuration; as checkAsAnnounced
 */
export async function checkUnchanged(
  api: JetStreamApi,
  operation: StreamOperation | ConsumerOperation,
  announced: Loss,
  estimating = api,
): Promise<LeaderInfo | undefined> {
  const {kind, stream, consumer, before} = operation
  const info = await ifFound(streamInfo(api, stream))
  const existing =
    consumer === undefined ? info : await ifFound(consumerInfo(api, stream, consumer))
  if (!before && existing) throw conflict('it was created meanwhile')
  if (before && !(info && existing && isSameConfig(kind, existing.config, before))) {
    throw conflict('it was changed meanwhile')
  }

  checkAsAnnounced(await estimateLoss(estimating, operation, info), announced)
  return info
}

/** @throws CliError (8) if far more would be deleted than was announced */
export function checkAsAnnounced(loss: Loss, announced: Loss): void {
  if (isFarMore(loss.messages, announced.messages)) {
    const numbers = `${formatNumber(loss.messages)}, not ${formatNumber(announced.messages)}`
    throw conflict(`it received messages meanwhile: this would delete ${numbers}`)
  }
  if (loss.positions > announced.positions) {
    throw conflict('consumers were added meanwhile, which this would delete')
  }
}

/**
 * Whether more than twice as many are deleted as announced. A busy stream always has a few more.
 */
const isFarMore = (found: Integer, announced: Integer): boolean =>
  minus(found, announced) > announced

/**
 * Compares configurations without the metadata that servers add, because it is missing in lists of
 * streams.
 */
export function isSameConfig(kind: 'stream' | 'consumer', one: Json, other: Json): boolean {
  const fields = kind === 'stream' ? STREAM_FIELDS : CONSUMER_FIELDS
  return (
    listDifferences(withoutServerMetadata(one), withoutServerMetadata(other), fields).length === 0
  )
}
