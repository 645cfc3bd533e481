import type {Json} from '#core/base/json.ts'
import {KV, OBJECT, toBucketName} from '#core/jetstream/bucket/kind.ts'
import {CONSUMER_FIELDS, DEFAULT_MAX_PENDING} from '#core/jetstream/config/consumer-fields.ts'
import type {Fields} from '#core/jetstream/config/fields.ts'
import {
  DUPLICATE_WINDOW,
  defaultStreamConfig,
  STREAM_FIELDS,
} from '#core/jetstream/config/stream-fields.ts'
import {defaultConsumerConfig} from '#topics/consumer/config/build.ts'
import {newKvConfig} from '#topics/kv/config.ts'
import {newObjectConfig} from '#topics/object/config.ts'

/**
 * An asset on a server: a stream (also of a bucket or object store), a consumer, or a key of a
 * bucket.
 */
export type Asset = {stream: string; consumer?: string; key?: string}

export const getAssetFields = ({consumer}: Asset): Fields =>
  consumer === undefined ? STREAM_FIELDS : CONSUMER_FIELDS

/** The defaults that a limit in the configuration of a server replaces, if it is lower. */
export const LIMITED_BY_SERVER = {
  duplicate_window: DUPLICATE_WINDOW,
  max_ack_pending: DEFAULT_MAX_PENDING,
  max_batch: Infinity,
}

/**
 * The configuration that `stream add`, `kv add`, … create for a new asset if only these fields are
 * given.
 */
export function newConfig(
  {stream, consumer}: Asset,
  {mirror, deliver_subject: target}: Json,
): Json {
  if (consumer !== undefined) {
    return {
      ...defaultConsumerConfig({target: target as string | undefined}),
      durable_name: consumer,
    }
  }

  const bucket = toBucketName(KV, stream)
  const store = toBucketName(OBJECT, stream)

  // Other clients may have created names that are not valid here.
  const isValid = /^[\w-]+$/.test(bucket ?? store ?? '')
  if (isValid && bucket !== undefined) {
    const {mirror: _, ...config} = newKvConfig(bucket, mirror ? {mirror: 'ANY'} : {})
    return config
  }

  return isValid && store !== undefined ? newObjectConfig(store, {}) : defaultStreamConfig(stream)
}

/**
 * `stream ORDERS`, `bucket CONFIG`, `object store FILES`, `consumer ORDERS > BILLING`,
 * `key CONFIG > theme`.
 */
export function formatAssetTitle({stream, consumer, key}: Asset): string {
  if (consumer !== undefined) return `consumer ${stream} > ${consumer}`
  const bucket = toBucketName(KV, stream)
  const store = toBucketName(OBJECT, stream)
  if (key !== undefined) return `key ${bucket} > ${key}`
  if (bucket) return `bucket ${bucket}`
  return store ? `object store ${store}` : `stream ${stream}`
}
