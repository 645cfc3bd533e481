import {forEachConcurrently} from '#core/base/concurrent.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Json} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound, isUnreachable, NoLeaderError} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {
  type LeaderInfo,
  type StreamConfig,
  streamInfo,
  streamNames,
  streamSettings,
} from '#core/jetstream/api/streams.ts'
import {type Asset, formatAssetTitle} from '../config/defaults.ts'
import type {Wanted} from '../read/read.ts'

/** The streams and consumers of the files that exist on the server. */
export type Existing = {
  streams: Map<string, LeaderInfo>
  /** The settings of the streams without a leader, if a replica runs. They are not in `streams`. */
  leaderless: Map<string, StreamConfig | undefined>
  /** Returns undefined if the stream or consumer does not exist. */
  findConfig(asset: Asset): Json | undefined
}

export async function readExisting(api: JetStreamApi, wanted: Wanted): Promise<Existing> {
  const streams = new Map<string, LeaderInfo>()
  const leaderless = new Map<string, StreamConfig | undefined>()
  // If JetStream lists a stream that does not answer, only the servers of that stream are down.
  let names: Promise<string[]> | undefined
  const isListed = async (name: string) => {
    names ??= ifSuccessful(streamNames(api.asIfPermitted), [])
    return (await names).includes(name)
  }

  await forEachConcurrently(wanted.keys(), CONCURRENCY.requests, async (name) => {
    try {
      const info = await ifFound(streamInfo(api, name))
      if (info) streams.set(name, info)
    } catch (error) {
      if (error instanceof NoLeaderError) {
        leaderless.set(name, (await streamSettings(api, name)).config)
      } else if (isUnreachable(error) && (await isListed(name))) {
        leaderless.set(name, undefined)
      } else throw error
    }
  })

  const wantedConsumers = [...streams.keys()].flatMap((stream) =>
    [...wanted.get(stream)!.consumers.keys()].map((consumer) => ({stream, consumer})),
  )
  const consumersByTitle = new Map<string, Json>()
  await forEachConcurrently(wantedConsumers, CONCURRENCY.requests, async (asset) => {
    const info = await ifFound(consumerInfo(api, asset.stream, asset.consumer))
    if (info) consumersByTitle.set(formatAssetTitle(asset), info.config)
  })

  return {
    streams,
    leaderless,
    findConfig: (asset) =>
      asset.consumer === undefined
        ? (streams.get(asset.stream)?.config ?? leaderless.get(asset.stream))
        : consumersByTitle.get(formatAssetTitle(asset)),
  }
}
