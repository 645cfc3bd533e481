// Servers accept an account whose limits its existing streams violate. If JetStream is turned off,
// they delete its memory streams at once. Otherwise such streams are not loaded at the next
// restart: those in memory are then lost, also with replicas, and the others stay on disk.

import {describeError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {counted, shortList} from '#core/output/human.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {collectAnswers, describeFaults, type Servers} from '#core/system-api/servers.ts'
import {findTierLimits, hasJetStream, isTighter, STREAM_SIZE_FIELDS} from '../account/limits.ts'
import type {AccountLimits} from '../jwt/claims.ts'
import type {Account} from '../store/store.ts'
import type {VersionOnServers} from './resolver.ts'

// These are models for `fitToModel`.
const CONFIG = {name: '', storage: '', num_replicas: 0, max_bytes: 0 as Integer}
const JSZ = {account_details: [{id: '', stream_detail: [{config: CONFIG}]}]}
type Config = typeof CONFIG

/** Assumed if no server stores accounts, so that the limits in use are not known. */
const UNLIMITED: AccountLimits = {mem_storage: -1, disk_storage: -1}

/** `unchecked` is the reason why streams may be missing from the warnings. */
type LostStreams = {warnings: string[]; unchecked?: string}

/** Finds the streams that a push deletes or hides. It sends a request only if there can be some. */
export async function findLostStreams(
  servers: Servers,
  {name, claims}: Account,
  onServers: VersionOnServers,
): Promise<LostStreams> {
  const before = onServers === 'memory' ? UNLIMITED : (onServers?.claims.nats.limits ?? {})
  const after = claims.nats.limits ?? {}
  if (!isTighter(before, after, STREAM_SIZE_FIELDS)) return {warnings: []}

  const {configs, unchecked} = await readStreams(servers, claims.sub)
  const lost = configs.filter((config) => isAllowed(config, before) && !isAllowed(config, after))
  const deleted = lost.filter(({storage}) => storage === 'memory')
  const hidden = lost.filter((config) => !deleted.includes(config))

  const warnings = []
  if (deleted.length > 0) {
    const when = hasJetStream(after) ? ' at the next restart' : ''
    warnings.push(`deletes ${listStreams(deleted, 'memory stream')}${when}`)
  }
  if (hidden.length > 0) {
    const when = hasJetStream(after) ? 'at the next restart' : 'until JetStream is on again'
    warnings.push(`hides ${listStreams(hidden, 'stream')} ${when}`)
  }
  return {warnings: warnings.map((text) => `account ${name}: the push ${text}`), unchecked}
}

const listStreams = (configs: Config[], noun: string): string =>
  `${counted(configs.length, noun)} (${shortList(configs.map(({name}) => name).sort()).join(', ')})`

function isAllowed({storage, num_replicas, max_bytes}: Config, limits: AccountLimits): boolean {
  const tier = findTierLimits(limits, num_replicas || 1)
  if (!tier) return false
  if (max_bytes <= 0) return !tier.max_bytes_required
  const maximum = tier[storage === 'memory' ? 'mem_max_stream_bytes' : 'disk_max_stream_bytes'] ?? 0
  return maximum <= 0 || max_bytes <= maximum
}

async function readStreams(
  servers: Servers,
  account: string,
): Promise<{configs: Config[]; unchecked?: string}> {
  try {
    const options = {account, streams: true, config: true}
    const {answers, faults} = await collectAnswers(servers, {kind: 'JSZ', options})
    const configs = answers
      .flatMap(({data}) => fitToModel(data, JSZ).account_details)
      .filter(({id}) => id === account)
      .flatMap(({stream_detail: streams}) => streams.map(({config}) => config))
    // Each replica reports its stream.
    const distinct = new Map(configs.map((config) => [config.name, config]))
    return {configs: [...distinct.values()], unchecked: describeFaults(faults) || undefined}
  } catch (error) {
    return {configs: [], unchecked: describeError(error).message}
  }
}
