// The entries that a mirror has stored under the name of its origin.

import type {Integer} from '#core/base/integers.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {parseTtl} from '#core/message/ttl.ts'
import {serverClock} from '#core/output/human.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Entry, entryFromFrame} from '../entry.ts'
import {readRevisions} from '../scan.ts'

export const TTL = 'Nats-TTL'

/**
 * Returns a function for the seconds that are left of the TTL of an entry, rounded up. That returns
 * Infinity for `never`, and undefined without a TTL. It follows the clock of the server.
 */
export function createTtlReader({info}: Bucket): (entry: Entry) => number | undefined {
  const offset = serverClock(info) - Date.now()
  return ({headers, created}) => {
    const ttl = parseTtl(headers?.find(([name]) => name === TTL)?.[1])
    return ttl && Math.ceil((created + ttl / 1e6 - Date.now() - offset) / 1000)
  }
}

/** Passes on all revisions in order. The value of an entry is only valid during the call. */
export async function readEntries(
  bucket: Bucket,
  context: ReadContext,
  entry: (entry: Entry) => void,
): Promise<void> {
  const message: Receiver['message'] = (frame, delivered) =>
    entry(entryFromFrame(bucket, frame, delivered)!)
  await readRevisions(bucket, [], {message}, context)
  context.interrupt?.throwIfAborted()
}

export type Lifetimes = {
  /** The keys whose newest entry has expired, with its revision. */
  expired: Map<string, Integer>
  /** Whether the value of a key has a TTL. */
  needsTtl: boolean
}

/** @param inspect also gets each entry */
export async function readLifetimes(
  originals: Bucket,
  context: ReadContext,
  inspect: (entry: Entry) => void,
): Promise<Lifetimes> {
  const getSecondsLeft = createTtlReader(originals)
  const expired = new Map<string, Integer>()
  const expiring = new Set<string>()

  await readEntries(originals, context, (entry) => {
    const {key, revision, operation} = entry
    const left = getSecondsLeft(entry)
    expired.delete(key)
    expiring.delete(key)
    if (left !== undefined && left <= 0) expired.set(key, revision)
    else if (left !== undefined && operation === 'PUT') expiring.add(key)
    inspect(entry)
  })
  return {expired, needsTtl: expiring.size > 0}
}
