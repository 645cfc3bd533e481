// Finds out whether sources copy. One does if it reports a sequence or a lag, or if its origin
// keeps answering.

import {describeError, ExitCode} from '#core/base/errors.ts'
import {poll, retry} from '#core/base/retry.ts'
import type {JetStreamApi} from '../api/api.ts'
import {formatOrigin} from '../api/domains.ts'
import {type SourceState, type StreamSource, streamInfo} from '../api/streams.ts'
import {isInContact} from '../loss/origins.ts'
import {Contacts} from './contact.ts'

export const MAX_WAIT_MS = 5000
const POLL_MS = 50
/** Each further attempt to read the stream gets this much more time. */
const FIRST_TIMEOUT_MS = 1000

/** Those of the sources that copy now. For an idle one, this waits for the next heartbeat. */
export async function listCopying(api: JetStreamApi, stream: string, sources: StreamSource[]) {
  return sources.length > 0 ? (await waitUntilCopying(api, stream, sources, 0)).copying : []
}

/**
 * Waits until each source has stored a message, or has had the time for it. Only then does a
 * restart not skip it. A source whose origin has refused it is tried again too late for this wait.
 *
 * @param patience milliseconds to wait for a source that has no contact with its origin
 */
export async function waitUntilCopying(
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
