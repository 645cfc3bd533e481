import type {Json} from '#core/base/json.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {isLoss} from '#core/jetstream/api/destructive/loss.ts'
import {type StreamInfo, streamSettings} from '#core/jetstream/api/streams.ts'
import {ownMetadata} from '#core/jetstream/config/metadata.ts'
import {APPLY_SET_KEY, getMetadata, withoutSetMarks} from '#core/jetstream/config/set-marks.ts'
import type {Wanted} from '../read/read.ts'
import type {Protection} from '../read/values.ts'
import type {Change, ConsumerChange, StreamChange} from './change.ts'

/** The metadata key that marks streams and consumers of a set that `--prune` must not delete. */
export const PREVENT_DELETE = 'nats-cli-prevent-delete'

/** Whether a configuration has the mark that protects it from deletion. */
export const isMarked = (config: Json | undefined): boolean =>
  getMetadata(config)[PREVENT_DELETE] === 'true'

/** A configuration with only the metadata that its users have set. */
export function withoutMarks(config: Json): Json {
  const {[PREVENT_DELETE]: _, ...metadata} = ownMetadata(withoutSetMarks(config))
  return {...config, metadata}
}

/**
 * Adds the set and the protection from deletion to the metadata. Streams and consumers without a
 * set have no marks, because `--prune` ignores them.
 *
 * @param set the set for a new stream or consumer
 */
export function withMarks(
  after: Json,
  before: Json | undefined,
  set: string | undefined,
  protection: Protection,
): Json {
  const owningSet = before ? getMetadata(before)[APPLY_SET_KEY] : set
  if (owningSet === undefined) return after

  // Changing the mark is an update, so `prevent_update` also keeps it as it is on the server.
  const keepsMark = before && (protection.preventUpdate || protection.preventDelete === undefined)
  const isProtected = keepsMark ? isMarked(before) : protection.preventDelete
  const {[PREVENT_DELETE]: _, ...metadata} = getMetadata(after)
  return {
    ...after,
    metadata: {
      ...metadata,
      [APPLY_SET_KEY]: owningSet,
      ...(isProtected && {[PREVENT_DELETE]: 'true'}),
    },
  }
}

/**
 * The field that forbids a change, if any. An update counts as a deletion if it deletes messages,
 * or if consumers lose their positions.
 */
export function forbiddenBy(
  {action, before, messages, positions}: StreamChange | ConsumerChange,
  protection: Protection,
): Change['forbidden'] {
  if (action === 'create') return undefined
  if (protection.preventUpdate && action !== 'delete') return 'prevent_update'
  const preventDelete = protection.preventDelete ?? isMarked(before)
  return preventDelete && (action !== 'update' || messages > 0 || positions > 0)
    ? 'prevent_delete'
    : undefined
}

/**
 * Forbids the changes that delete data of a protected stream, although they are about something
 * else: a consumer of it, or another stream that copies from it.
 *
 * @param streams the streams that were read so far
 */
export async function protectAffected(
  api: JetStreamApi,
  changes: Change[],
  wanted: Wanted,
  streams: Map<string, StreamInfo>,
): Promise<void> {
  const read = async (name: string) =>
    streams.get(name) ?? (await ifFound(streamSettings(api, name)))
  const isProtected = async (name: string) =>
    wanted.get(name)?.preventDelete ?? isMarked((await read(name))?.config)

  for (const change of changes.filter((one) => isLoss(one) && !one.forbidden)) {
    const affected = [...(change.otherStreams ?? [])]
    const losesMessages = change.messages > 0 || change.later !== undefined
    if (change.kind === 'consumer' && losesMessages) affected.push(change.stream)
    for (const name of affected) if (await isProtected(name)) change.forbidden = 'prevent_delete'
  }
}
