import {mapConcurrently} from '#core/base/concurrent.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import type {Listing} from '../api/pages.ts'
import {
  infoFromAnyReplica,
  type ListedStream,
  listReachableStreams,
  type StreamInfo,
} from '../api/streams.ts'
import {KV, OBJECT} from './kind.ts'

/**
 * Like `listReachableStreams`. For a user who may not list all streams, it has only the streams and
 * buckets with these names.
 */
export async function listAtLeast(
  api: JetStreamApi,
  names: string[],
): Promise<Listing<ListedStream>> {
  try {
    return await listReachableStreams(api)
  } catch (error) {
    if (!api.isDeniedOrNotImported(error) || names.length === 0) throw error
  }

  const found = await mapConcurrently(names, CONCURRENCY.requests, (name) => findNamed(api, name))
  const byName = new Map(found.flat().map((info) => [info.config.name, info]))
  return {items: [...byName.values()], missing: [], offline: {}}
}

/**
 * The stream and the buckets with a name.
 *
 * @throws CliError (4) if there is none that the user may see
 */
async function findNamed(api: JetStreamApi, name: string): Promise<StreamInfo[]> {
  const found: StreamInfo[] = []
  let denial: unknown
  for (const stream of [name, KV.prefix + name, OBJECT.prefix + name]) {
    try {
      const info = await ifFound(infoFromAnyReplica(api, stream))
      if (info) found.push(info)
    } catch (error) {
      if (!api.isDeniedOrNotImported(error)) throw error
      denial ??= error
    }
  }

  if (found.length === 0 && denial) throw denial
  return found
}
