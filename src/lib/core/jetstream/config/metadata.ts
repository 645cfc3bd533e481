import {isObject, type Json} from '#core/base/json.ts'

/**
 * The metadata key that `kv edit --no-mirror` sets until it has renamed the entries of the bucket.
 * Its value is their old subject prefix, which is that of the bucket that was mirrored.
 */
export const OLD_PREFIX_KEY = 'nats-cli-old-prefix'

/**
 * Metadata keys that are state, not settings: edits keep them, and files and copies omit them. The
 * server writes those with `_nats.` (ADR-44). OLD_PREFIX_KEY is ours, but is treated like them.
 */
const SERVER_KEYS = ['_nats.ver', '_nats.level', '_nats.req.level', OLD_PREFIX_KEY]

type Metadata = {[key: string]: string}
export type WithMetadata = {metadata?: unknown}

const entries = ({metadata}: WithMetadata) =>
  Object.entries(isObject(metadata) ? (metadata as Metadata) : {})

/** The entries with one of the SERVER_KEYS. */
export const serverMetadata = (config: WithMetadata): Metadata =>
  Object.fromEntries(entries(config).filter(([key]) => SERVER_KEYS.includes(key)))

/** The entries that stay when the user gives new metadata: SERVER_KEYS, and the marks of `apply`. */
export const keptMetadata = (config: WithMetadata): Metadata =>
  Object.fromEntries(
    entries(config).filter(([key]) => SERVER_KEYS.includes(key) || key.startsWith('nats-cli-')),
  )

/** The entries that users set: all but the SERVER_KEYS. */
export const ownMetadata = (config: WithMetadata): Metadata =>
  Object.fromEntries(entries(config).filter(([key]) => !SERVER_KEYS.includes(key)))

export function withoutServerMetadata<T extends Json>(config: T): T {
  if (!isObject(config.metadata)) return config
  const {metadata: _, ...rest} = config
  const own = ownMetadata(config)
  return (Object.keys(own).length > 0 ? {...rest, metadata: own} : rest) as T
}

/** The configuration for an update. The server adds its own keys again, but not OLD_PREFIX_KEY. */
export function toUpdatedConfig<T extends Json>(config: T): T {
  const {[OLD_PREFIX_KEY]: prefix} = serverMetadata(config)
  if (prefix === undefined) return withoutServerMetadata(config)
  return {...config, metadata: {...ownMetadata(config), [OLD_PREFIX_KEY]: prefix}}
}
