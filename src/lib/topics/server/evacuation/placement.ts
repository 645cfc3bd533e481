import type {Integer} from '#core/base/integers.ts'
import type {ClusterInfo} from '#core/jetstream/api/cluster.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields} from '#core/system-api/conform.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

// These are models for `fitToModel`.
const CONFIG = {
  num_replicas: 0,
  storage: '',
  retention: '',
  max_bytes: 0 as Integer,
  placement: {tags: ['']},
}
const STREAM = {
  name: '',
  config: CONFIG,
  state: {...integerFields('messages', 'bytes', 'consumer_count'), last_ts: ''},
  cluster: {name: '', leader: ''},
}
const JSZ = {
  ...integerFields('reserved_memory', 'reserved_storage'),
  config: {unique_tag: '', ...integerFields('max_memory', 'max_storage')},
  account_details: [{name: '', id: '', stream_detail: [STREAM]}],
}

/** A running server with JetStream. */
export type JetStreamServer = {
  name: string
  cluster: string
  tags: string[]
  /** Replicas of a stream must differ in the tag with this prefix; '' for no such rule. */
  uniqueTag: string
  /** Bytes that no stream has reserved. */
  free: {memory: number; file: number}
}

export type PlacedStream = {
  account: string
  stream: string
  config: typeof CONFIG
  state: typeof STREAM.state
  /** The time of the report, by the clock of its server. */
  ts?: string
  /** The leader's report. If no leader responds, it is a replica's, with `leader` undefined. */
  cluster: ClusterInfo
  /** The running servers that have a replica. */
  holders: string[]
}

/** Where the streams of all accounts are. A key of `streams` has account ID and stream name. */
export type ClusterPlacement = {hosts: JetStreamServer[]; streams: Map<string, PlacedStream>}

/**
 * Consumers are not requested: they are only on servers of their stream, which waits for them when
 * it moves.
 *
 * @param options.domain other domains can have streams with the same names
 */
export async function readPlacement(
  servers: Servers,
  {domain, maxSilence}: {domain: string; maxSilence?: number},
): Promise<ClusterPlacement> {
  const options = {accounts: true, streams: true, config: true}
  const {answers} = await collectAnswers(servers, {kind: 'JSZ', options, maxSilence})

  const hosts = new Map<string, JetStreamServer>()
  const streams = new Map<string, PlacedStream>()
  for (const answer of answers) {
    if (answer.server.domain !== domain || !answer.data.meta_cluster) continue
    hosts.set(answer.server.name, readHost(answer))
    addStreams(streams, answer)
  }
  return {hosts: [...hosts.values()], streams}
}

function readHost({server: {name, cluster, tags}, data}: ServerResponse): JetStreamServer {
  const {config, reserved_memory, reserved_storage} = fitToModel(data, JSZ)
  const free = {
    memory: Number(config.max_memory) - Number(reserved_memory),
    file: Number(config.max_storage) - Number(reserved_storage),
  }
  return {name, cluster, tags, uniqueTag: config.unique_tag.toLowerCase(), free}
}

function addStreams(streams: Map<string, PlacedStream>, {server, data}: ServerResponse): void {
  for (const account of fitToModel(data, JSZ).account_details) {
    for (const {name, config, state, cluster} of account.stream_detail) {
      const key = JSON.stringify([account.id, name])
      const known = streams.get(key)
      const holders = [...(known?.holders ?? []), server.name]
      const stream = {account: account.name, stream: name, config, state, ts: server.time, holders}

      if (cluster.leader === server.name) streams.set(key, {...stream, cluster})
      else if (known) known.holders = holders
      else streams.set(key, {...stream, cluster: {...cluster, leader: undefined}})
    }
  }
}
