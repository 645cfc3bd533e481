import type {Integer} from '#core/base/integers.ts'
import type {Loss} from '#core/jetstream/api/destructive/loss.ts'
import type {ConsumerOperation, StreamOperation} from '#core/jetstream/api/destructive/operation.ts'
import {KV, OBJECT, toBucketName} from '#core/jetstream/bucket/kind.ts'
import type {Difference} from '#core/jetstream/config/fields.ts'
import type {Asset} from '../config/defaults.ts'

/**
 * A difference between the files and the server. Each change is also a `Loss`, and the change of a
 * stream or consumer is also an `Operation`.
 */
export type Change = StreamChange | ConsumerChange | KeyChange

export type ChangeAction = Change['action']

type Planned = Loss & {
  differences: Difference[]
  /** Fields that the server cannot change. */
  fixed: string[]
  /** Fields that are reset because they have left the files, if that needs `--allow-delete`. */
  riskyResets?: string[]
  /** The field of the files that forbids the change. */
  forbidden?: 'prevent_update' | 'prevent_delete'
  /** Why the change is refused, or will be by the server. */
  problem?: string
  hint?: string
}

export type StreamChange = Planned &
  StreamOperation & {
    /** The streams that store its new subjects until the change. */
    previousOwners?: string[]
  }

export type ConsumerChange = Planned & ConsumerOperation & {isInWorkQueue?: boolean}

export type KeyChange = Planned & {
  kind: 'key'
  /** `recreate` sets the key again, because its bucket is created again. */
  action: 'create' | 'update' | 'recreate'
  stream: string
  consumer?: undefined
  key: string
  /**
   * The value to write, which can be a secret, and the revision that it replaces, if there is one.
   */
  value: {data: Buffer; revision?: Integer}
}

export const isStreamChange = (change: Change): change is StreamChange => change.kind === 'stream'

/** Whether a change gives a stream another number of replicas. */
export const isScaled = (change: Change): boolean =>
  change.kind === 'stream' && change.differences.some(({field}) => field === 'num_replicas')

/** The name of a bucket, object store or stream, without the prefix of the stream. */
const ownName = (stream: string): string =>
  toBucketName(KV, stream) ?? toBucketName(OBJECT, stream) ?? stream

/** Sorts changes by the names in the files. Consumers and keys follow their stream. */
export function inNameOrder<C extends Asset>(changes: C[]): C[] {
  const keys = new Map(changes.map((change) => [change, sortKey(change)]))
  return changes.sort((a, b) => (keys.get(a)! < keys.get(b)! ? -1 : 1))
}

const sortKey = ({stream, consumer = '', key = ''}: Asset): string =>
  [ownName(stream), stream, consumer, key].join('\0')
