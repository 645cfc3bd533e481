import type {HeaderList} from '#core/message/headers.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {StreamConfig, StreamInfo} from '../api/streams.ts'
import {
  infoFromAnyReplica,
  isFromLeader,
  type LeaderInfo,
  type StreamSettings,
} from '../api/streams.ts'
import {KV, readBucket, toBucketName, toStreamName} from './kind.ts'

/** A key-value bucket (ADR-8), with the subjects of its keys. */
export type Bucket = {
  api: JetStreamApi
  name: string
  stream: string
  /** The beginning of the subjects of all keys. */
  prefix: string
  /** Missing if the user is not permitted to read it. */
  info?: StreamSettings
  /** The same with the state, if a leader has sent it. */
  leaderInfo?: LeaderInfo
  /** The subject under which a key, or a pattern, is stored. */
  subject(key: string): string
  /** The subject to publish to, which differs for mirrors and other domains. */
  targetSubject(key: string): string
  /** The key of a stored subject; undefined for other subjects, which the stream may have too. */
  keyOf(subject: string): string | undefined
}

function bucketWith(api: JetStreamApi, name: string, info?: StreamInfo, given?: string): Bucket {
  const {prefix: usual, targetPrefix} = resolvePrefixes(api, name, info?.config)
  const prefix = given ?? usual
  return {
    api,
    name,
    stream: toStreamName(KV, name),
    prefix,
    info,
    leaderInfo: info && isFromLeader(info) ? info : undefined,
    subject: (key: string) => prefix + key,
    targetSubject: (key: string) => targetPrefix + key,
    keyOf: (subject: string) =>
      subject.startsWith(prefix) ? subject.slice(prefix.length) : undefined,
  }
}

export const Bucket = {
  /**
   * Looks up a bucket. It does not wait for a leader.
   *
   * @throws NotFoundError (3) if it does not exist; UsageError for an invalid name
   */
  open: async (api: JetStreamApi, name: string) =>
    bucketWith(
      api,
      name,
      await api.ifPermitted((api) => readBucket(api, KV, name, infoFromAnyReplica)),
    ),
  /** @param prefix reads keys under another prefix than the configuration implies */
  of: (api: JetStreamApi, info: StreamInfo, prefix?: string): Bucket =>
    bucketWith(api, toBucketName(KV, info.config.name)!, info, prefix),
  /** Assumes an ordinary bucket, or one with this prefix, without looking it up. */
  assume: (api: JetStreamApi, name: string, prefix?: string): Bucket =>
    bucketWith(api, name, undefined, prefix),
}

/**
 * A mirror stores keys under the subjects of its origin, unless it transforms them. Like the Go
 * client, we publish values to the origin, through the API of its domain or the API prefix in use.
 */
function resolvePrefixes(
  api: JetStreamApi,
  name: string,
  config?: StreamConfig,
): {prefix: string; targetPrefix: string} {
  const own = `$KV.${name}.`
  const apiPrefix = api.isForeign ? `${api.prefix}.` : ''
  const mirror = config?.mirror
  if (!mirror) return {prefix: own, targetPrefix: apiPrefix + own}

  const {external, subject_transforms: transforms} = mirror
  const origin = `$KV.${toBucketName(KV, mirror.name) ?? name}.`
  const dest = transforms?.find(({dest}) => dest?.startsWith('$KV.'))?.dest
  const [, renamed = origin] = /^(\$KV\.[^.]+\.)/.exec(dest ?? '') ?? []
  return {
    prefix: renamed,
    targetPrefix: external?.api ? `${external.api}.${origin}` : apiPrefix + origin,
  }
}

export type KeyOperation = 'PUT' | 'DELETE' | 'PURGE'

/**
 * Reads the operation from headers of clients (KV-Operation, ADR-8) and of the server
 * (Nats-Marker-Reason, ADR-43).
 */
export function readOperation(headers: HeaderList | undefined): {
  operation: KeyOperation
  marker?: string
} {
  const value = (wanted: string) => headers?.find(([name]) => name === wanted)?.[1]
  const operation = value('KV-Operation')
  const marker = value('Nats-Marker-Reason')
  if (operation === 'DEL' || marker === 'Remove') return {operation: 'DELETE', marker}
  if (operation === 'PURGE' || marker) return {operation: 'PURGE', marker}
  return {operation: 'PUT'}
}

export function operationHeaders(operation: KeyOperation): HeaderList {
  if (operation === 'PUT') return []
  if (operation === 'DELETE') return [['KV-Operation', 'DEL']]
  return [
    ['KV-Operation', 'PURGE'],
    ['Nats-Rollup', 'sub'],
  ]
}
