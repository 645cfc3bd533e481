import {CliError} from '#core/base/errors.ts'
import {shortList} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {Forecast} from '../api/destructive/announcement.ts'
import {NO_LOSS} from '../api/destructive/loss.ts'
import {listUnreachable} from '../api/pages.ts'
import {describeRefusal} from '../api/permissions.ts'
import {type ListedStream, listReachableStreams, type StreamSource} from '../api/streams.ts'

/** Short, because a listing waits for every stream that has no leader. */
const MAX_WAIT_MS = 1000

/**
 * Names the mirrors and sources that copy from streams which are to be deleted. Those of other
 * accounts and domains are not seen.
 */
export async function forecastCopiers(api: JetStreamApi, deleted: string[]): Promise<Forecast[]> {
  const {streams, gap} = await tryToListStreams(api)
  const remaining = streams.filter(({config}) => !deleted.includes(config.name))
  const unchecked = gap && `which streams copy from it: ${gap}`

  return deleted.map((stream, i) => ({
    title: `Stream ${stream}`,
    stream,
    // One listing serves all streams, so its gap is reported only once.
    loss: i === 0 && unchecked ? {...NO_LOSS, unchecked} : NO_LOSS,
    descriptions: describeCopiers(stream, remaining),
  }))
}

/**
 * A purge marker has a rollup header, which removes the values of its key in each copy that allows
 * rollups. This finds the other copies of a bucket, and copies of copies, as far as the user can list them.
 */
export async function findCopiesWithoutRollups(api: JetStreamApi, origin: string) {
  const {streams} = await tryToListStreams(api)
  const names = new Set([origin])
  for (const name of names) {
    const {mirrors, sourcing} = findCopiers(name, streams)
    for (const copy of [...mirrors, ...sourcing]) names.add(copy)
  }
  const copies = streams.filter(({config}) => names.has(config.name) && !config.allow_rollup_hdrs)
  return copies.map(({config}) => config.name)
}

/** `gap` says why streams may be missing from the list; undefined if it is complete. */
async function tryToListStreams(api: JetStreamApi) {
  const timeout = Math.min(api.timeout, MAX_WAIT_MS)
  try {
    const listing = await api.with({timeout}).safetyCheck((api) => listReachableStreams(api))
    // The request was refused, or --minimal-requests has omitted it.
    if (!listing) return {streams: [], gap: describeRefusal(api, 'list streams')}

    const names = listUnreachable(listing).map(([name]) => name)
    const gap = names.length > 0 ? `${formatNames(names)} cannot be reached` : undefined
    return {streams: listing.items, gap}
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {streams: [], gap: error.message}
  }
}

function findCopiers(origin: string, streams: ListedStream[]) {
  const isOrigin = (source: StreamSource | null | undefined) =>
    source?.name === origin && !source.external?.api
  const configs = streams.map(({config}) => config)
  const mirrors = configs.filter(({mirror}) => isOrigin(mirror)).map(({name}) => name)
  const sourcing = configs.filter(({sources}) => sources?.some(isOrigin)).map(({name}) => name)
  return {mirrors, sourcing}
}

function describeCopiers(origin: string, streams: ListedStream[]): string[] {
  const {mirrors, sourcing} = findCopiers(origin, streams)
  const descriptions: string[] = []
  if (mirrors.length > 0) {
    descriptions.push(
      `is mirrored by ${formatNames(mirrors)}; a mirror skips the messages of a new stream with this name`,
    )
  }
  if (sourcing.length > 0) descriptions.push(`is a source of ${formatNames(sourcing)}`)
  return descriptions
}

const formatNames = (names: string[]): string => shortList(names).join(', ')
