// A source with the start sequence 1 copies all messages. But while it has that start, a restart of
// the server can bring back deleted messages, and clients that create the stream without it fail.
// So a source has it only until it copies.
import {describeError, ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {poll, retry} from '#core/base/retry.ts'
import {shellLine} from '#core/base/text.ts'
import {finishBeforeInterrupt} from '#core/os/signals.ts'
import type {JetStreamApi} from '../api/api.ts'
import {hasErrorCode, isNotFound} from '../api/api-error.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {sendStreamUpdate} from '../api/destructive/requests.ts'
import {formatOrigin} from '../api/domains.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {
  readStreamInfo,
  type SourceState,
  type StreamConfig,
  type StreamInfo,
  type StreamSource,
  streamInfo,
} from '../api/streams.ts'
import {toUpdatedConfig} from '../config/metadata.ts'
import {isInContact} from '../loss/origins.ts'
import {formatOrigins, listSkippable, omitsStarts, toSourceKey} from './added-sources.ts'
import {Contacts} from './contact.ts'
import {formatTitle, type WantedStream} from './wanted.ts'

const MAX_WAIT_MS = 5000
/** The source of a start that was left earlier has had its time to connect. */
const REPEAT_WAIT_MS = 1000
const POLL_MS = 50
/** Each further attempt to read the stream gets this much more time. */
const FIRST_TIMEOUT_MS = 1000

/**
 * Sends a configuration with the start 1 for its new sources, and for those that still have it.
 * Then it removes that start from the sources that copy.
 *
 * @param before undefined for a stream that is created
 */
export function sendWithSourceStarts<Sent extends {info: StreamInfo}>(
  api: JetStreamApi,
  wanted: WantedStream,
  before: StreamConfig | undefined,
  announcement: Announcement,
  send: (wanted: WantedStream) => Promise<Sent>,
): Promise<Sent> {
  const {config} = wanted
  if (omitsStarts(api, before)) return send(wanted)
  const added = listSkippable(api, config, before).filter((source) => !source.opt_start_time)
  const started = [...added, ...listUnwantedStarts(config, before)]

  const sendAndRemoveStarts = async () => {
    const sent = await send({...wanted, config: setStart(config, started, 1)}).catch((error) => {
      // For a user who may not read an existing stream, only the server can compare it.
      if (added.length === 0 || !hasErrorCode(error, ErrorCode.StreamNameExist)) throw error
      return send(wanted)
    })
    const isLeftOver = added.length === 0
    const info = await removeStarts(api.unaborted, wanted, sent.info, announcement, {isLeftOver})
    return {...sent, info}
  }
  return finishBeforeInterrupt(sendAndRemoveStarts())
}

/**
 * Removes the starts that `wanted` does not have from the sources that copy, and warns of the rest.
 *
 * @param options.isLeftOver whether an earlier command has set all these starts
 * @returns `info`, unless a start was removed
 * @throws ApiError (3) if another client has deleted the stream
 */
export async function removeStarts(
  api: JetStreamApi,
  wanted: WantedStream,
  info: StreamInfo,
  announcement: Announcement,
  {isLeftOver = true} = {},
): Promise<StreamInfo> {
  const sources = listUnwantedStarts(wanted.config, info.config)
  if (sources.length === 0) return info

  const patience = isLeftOver ? REPEAT_WAIT_MS : MAX_WAIT_MS
  let result = info
  let {config} = info
  let reason = 'it does not copy yet'
  try {
    // Another client may have edited the stream during the wait, so only `latest` is sent.
    const {latest, copying} = await waitUntilCopying(api, config.name, sources, patience)
    config = latest.config
    const removable = listUnwantedStarts({...wanted.config, sources: copying}, config)
    if (removable.length > 0) {
      const update = toUpdatedConfig(setStart(config, removable, undefined))
      result = readStreamInfo(await sendStreamUpdate(api, update, announcement))
      config = result.config
      if (isLeftOver) {
        const names = formatOrigins(removable)
        api.reporter.inform(
          `${formatTitle(wanted)}: removed opt_start_seq 1 from the source ${names}`,
        )
      }
    }
  } catch (error) {
    if (isNotFound(error)) throw error
    reason = describeError(error).message
  }

  const left = listUnwantedStarts(wanted.config, config)
  if (left.length > 0) {
    api.reporter.warn(
      `${formatTitle(wanted)}: opt_start_seq 1 stays for the source ${formatOrigins(left)}: ${reason}. With it, a restart of the server can bring back deleted messages. To remove it later, repeat this command, or run: ${adviseEdit(setStart(config, left, undefined))}`,
    )
  }
  return result
}

/** `--source` replaces the list, so the command has all sources. It shows the change, and asks. */
function adviseEdit({name, sources}: StreamConfig): string {
  const flags = (sources ?? []).flatMap((source) => {
    const json = toJson(source)
    return ['--source', json === toJson({name: source.name}) ? source.name : json]
  })
  return shellLine`nats stream edit ${name} ${flags}`
}

/** The sources that have no start in `wanted`, and the start 1 in `saved`. */
function listUnwantedStarts(wanted: StreamConfig, saved?: StreamConfig): StreamSource[] {
  const keys = saved?.sources?.filter((source) => source.opt_start_seq === 1).map(toSourceKey) ?? []
  return (wanted.sources ?? []).filter(
    (source) => !source.opt_start_seq && !source.consumer && keys.includes(toSourceKey(source)),
  )
}

function setStart(config: StreamConfig, sources: StreamSource[], start?: Integer): StreamConfig {
  const keys = sources.map(toSourceKey)
  const change = (source: StreamSource) =>
    keys.includes(toSourceKey(source)) ? {...source, opt_start_seq: start} : source
  return {...config, sources: config.sources?.map(change)}
}

/**
 * Waits until each source has stored a message, or has had the time for it. Only then does a
 * restart not skip it. A source whose origin has refused it is tried again too late for this wait.
 */
async function waitUntilCopying(
  api: JetStreamApi,
  stream: string,
  sources: StreamSource[],
  patience: number,
) {
  const contacts = new Contacts()
  const start = performance.now()
  // Only servers since 2.15 report the sequence.
  const hasStored = ({seq, lag}: SourceState) => Boolean(seq || lag)

  const observe = async () => {
    const latest = await readDespiteElections(api, stream)
    const states = latest.sources ?? []
    const answering = states.filter((state) => contacts.isAnswering(state) || hasStored(state))
    const statesOf = (source: StreamSource) =>
      states.filter((state) => formatOrigin(state) === formatOrigin(source))
    // A stream can have several sources with one origin, and old servers do not report their filters.
    const holds = (source: StreamSource, test: (state: SourceState) => boolean) =>
      statesOf(source).length > 0 && statesOf(source).every(test)

    const copying = sources.filter((source) => holds(source, (one) => answering.includes(one)))
    const isAwaited = (source: StreamSource) => {
      // The messages of one source can be queued behind those of another.
      if (copying.includes(source)) return !holds(source, hasStored) && states.some(({lag}) => lag)
      if (holds(source, ({error}) => error !== undefined)) return false
      return performance.now() - start < patience || holds(source, isInContact)
    }
    return {latest, copying, isDone: !sources.some(isAwaited)}
  }
  return poll(observe, {timeout: MAX_WAIT_MS, interval: POLL_MS, until: ({isDone}) => isDone})
}

/** Nobody answers a request that arrives while a stream gets a new leader. */
const readDespiteElections = (api: JetStreamApi, stream: string) =>
  retry((n) => streamInfo(api.asIfPermitted.with({timeout: n * FIRST_TIMEOUT_MS}), stream), {
    timeout: api.timeout,
    interval: POLL_MS,
    shouldRetry: (error) => describeError(error).exitCode !== ExitCode.Auth,
  })
