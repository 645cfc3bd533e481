import {forEachConcurrently} from '#core/base/concurrent.ts'
import type {Json} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {type LeaderInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {type Asset, formatAssetTitle} from '../config/defaults.ts'
import type {Wanted} from '../read/read.ts'

/** The streams and consumers of the files that exist on the server. */
export type Existing = {
  streams: Map<string, LeaderInfo>
  /** Returns undefined if the stream or consumer does not exist. */
  findConfig(asset: Asset): Json | undefined
}

export async function readExisting(api: JetStreamApi, wanted: Wanted): Promise<Existing> {
  const streams = new Map<string, LeaderInfo>()
  await forEachConcurrently(wanted.keys(), CONCURRENCY.requests, async (name) => {
    const info = await ifFound(streamInfo(api, name))
    if (info) streams.set(name, info)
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
    findConfig: (asset) =>
      asset.consumer === undefined
        ? streams.get(asset.stream)?.config
        : consumersByTitle.get(formatAssetTitle(asset)),
  }
}
