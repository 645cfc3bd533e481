// A source with the start sequence 1 copies all messages. But if it keeps that start, a restart of
// the server can bring back messages that were purged. So new sources get it only until they have
// begun to copy.
import {describeError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {finishBeforeInterrupt} from '#core/os/signals.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError, ifFound, isNotFound} from '../api/api-error.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {sendStreamUpdate} from '../api/destructive/requests.ts'
import {formatOrigin} from '../api/domains.ts'
import {
  infoFromAnyReplica,
  readStreamInfo,
  type StreamConfig,
  type StreamInfo,
  type StreamSource,
  streamInfo,
} from '../api/streams.ts'
import {toUpdatedConfig} from '../config/metadata.ts'
import {ifSuccessful} from '../hints/failure.ts'
import {assessSources, describeSkipped, listAddedSources, toSourceKey} from './skipped-sources.ts'
import {formatTitle, type WantedStream} from './wanted.ts'

const MAX_WAIT_MS = 5000
/** A stream that has stored nothing for this long has copied all that its sources have. */
const QUIET_MS = 500
const POLL_MS = 25
const MAX_REPLICAS = 5

/**
 * Sends a configuration with temporary starts for its new sources, where they need one.
 *
 * @param before undefined for a stream that is created
 */
export async function sendWithSourceStarts<Sent extends {info: StreamInfo}>(
  api: JetStreamApi,
  wanted: WantedStream,
  before: StreamConfig | undefined,
  announcement: Announcement,
  send: (wanted: WantedStream) => Promise<Sent>,
): Promise<Sent> {
  const {config} = wanted
  const waitAndWarn = async (through: JetStreamApi, sources: StreamSource[]) => {
    const inactive = await waitUntilCopying(through, config.name, sources)
    if (inactive.length > 0) api.reporter.warn(describeSkipped(formatTitle(wanted), inactive))
  }

  // A start that a killed command has left must also stay until its source copies.
  const losingStart = listSourcesLosingStart(before, config)
  if (losingStart.length > 0) await waitAndWarn(api, losingStart)

  const started = await chooseSources(api, wanted, before, announcement)
  if (started.length === 0) return send(wanted)

  const sendAndRemoveStarts = async () => {
    const sent = await send({...wanted, config: setStart(config, started, 1)})
    await waitAndWarn(api.unaborted, started)

    try {
      return {...sent, info: await removeStarts(api.unaborted, config.name, started, announcement)}
    } catch (error) {
      // Another client has deleted the stream, so no start is left.
      if (isNotFound(error)) throw error
      api.reporter.warn(
        `${formatTitle(wanted)}: its new sources keep a temporary opt_start_seq: ${describeError(error).message}; to remove it, see "Add a source" in \`nats help cookbook\``,
      )
      return sent
    }
  }
  return finishBeforeInterrupt(sendAndRemoveStarts())
}

/** The sources that have the start 1 in `before`, and no start in `config`. */
function listSourcesLosingStart(before: StreamConfig | undefined, config: StreamConfig) {
  const withoutStart = (config.sources ?? []).filter((one) => !one.opt_start_seq).map(toSourceKey)
  return (before?.sources ?? []).filter(
    (source) => source.opt_start_seq === 1 && withoutStart.includes(toSourceKey(source)),
  )
}

/** The sources that need a start, if this user can also remove it. */
async function chooseSources(
  api: JetStreamApi,
  wanted: WantedStream,
  before: StreamConfig | undefined,
  announcement: Announcement,
) {
  const {config} = wanted
  if (listAddedSources(config, before).length === 0) return []

  const readStream = async () => ({
    existing: await ifFound(infoFromAnyReplica(api.asOptional, config.name)),
  })
  const found = await ifSuccessful(readStream())
  // An update needs the state of its stream. The creation of a stream that exists changes nothing.
  if (before ? !found?.existing : found?.existing) return []

  const {startable} = await assessSources(api, config, found?.existing)
  if (startable.length === 0) return []
  const canRemove = before || (found && (await mayUpdate(api, config.name, announcement)))
  if (canRemove) return startable
  api.reporter.warn(describeSkipped(formatTitle(wanted), startable))
  return []
}

/** The update is invalid, so it changes nothing. Only a user with the permission gets an error of the API. */
const mayUpdate = (api: JetStreamApi, name: string, announcement: Announcement) =>
  sendStreamUpdate(api.asOptional, {name, num_replicas: MAX_REPLICAS + 1}, announcement).then(
    () => true,
    (error) => error instanceof ApiError,
  )

function setStart(config: StreamConfig, sources: StreamSource[], start?: Integer): StreamConfig {
  const keys = sources.map(toSourceKey)
  const change = (source: StreamSource) =>
    keys.includes(toSourceKey(source)) ? {...source, opt_start_seq: start} : source
  return {...config, sources: config.sources?.map(change)}
}

/**
 * Waits until the sources are active, and have either shown a lag or have nothing left to copy.
 * Without the second condition, a restart directly afterwards can still skip a source.
 *
 * @returns the sources that have not become active
 */
async function waitUntilCopying(api: JetStreamApi, stream: string, sources: StreamSource[]) {
  let inactive = sources
  let withoutLag = sources
  let lastChange: {sequence?: Integer; at: number} = {at: 0}

  const observe = async () => {
    const info = await ifSuccessful(streamInfo(api.with({timeout: QUIET_MS * 2}), stream))
    if (!info) return false
    const statesOf = (source: StreamSource) =>
      (info.sources ?? []).filter((state) => formatOrigin(state) === formatOrigin(source))
    const isActive = (source: StreamSource) =>
      statesOf(source).length > 0 && statesOf(source).every(({active = -1}) => active >= 0)

    const wasInactive = inactive.length > 0
    inactive = inactive.filter((source) => !isActive(source))
    const hasLag = (source: StreamSource) =>
      isActive(source) && statesOf(source).every(({lag = 0}) => lag > 0)
    withoutLag = withoutLag.filter((source) => !hasLag(source))
    if (wasInactive || info.state.last_seq !== lastChange.sequence) {
      lastChange = {sequence: info.state.last_seq, at: performance.now()}
    }
    const isQuiet = performance.now() - lastChange.at >= QUIET_MS
    return inactive.length === 0 && (withoutLag.length === 0 || isQuiet)
  }
  await poll(observe, {timeout: MAX_WAIT_MS, interval: POLL_MS, until: Boolean})
  return inactive
}

/** It reads the configuration again, because another client may have changed it meanwhile. */
async function removeStarts(
  api: JetStreamApi,
  stream: string,
  sources: StreamSource[],
  announcement: Announcement,
): Promise<StreamInfo> {
  const {config} = await streamInfo(api, stream)
  const withoutStarts = toUpdatedConfig(setStart(config, sources, undefined))
  return readStreamInfo(await sendStreamUpdate(api, withoutStarts, announcement))
}
