// The metadata with which `apply --set` marks the streams and consumers of a set.

import {isObject, type Json} from '#core/base/json.ts'
import {withoutServerMetadata} from './metadata.ts'

/**
 * The key in which `apply --set NAME` stores NAME on the streams and consumers that it creates.
 * `apply --prune` deletes the members of that set that are no longer in its files.
 */
export const APPLY_SET_KEY = 'nats-cli-set'

/**
 * The key of the record: the names of the fields that the files of the set have set, separated by
 * commas. `apply --set` resets those that are no longer in its files.
 */
export const APPLY_FIELDS_KEY = 'nats-cli-fields'

export const getMetadata = (config: Json | undefined) =>
  (isObject(config?.metadata) ? config.metadata : {}) as {[key: string]: string}

/** Returns the same object if it has no marks. */
export function withoutSetMarks<T extends Json>(config: T): T {
  const {[APPLY_SET_KEY]: set, [APPLY_FIELDS_KEY]: record, ...metadata} = getMetadata(config)
  return set === undefined && record === undefined ? config : {...config, metadata}
}

/** A copy is not in the files of its original, so `apply --prune` would delete it from the set. */
export const toCopiedConfig = <T extends Json>(config: T): T =>
  withoutServerMetadata(withoutSetMarks(config))
