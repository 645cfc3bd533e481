import {CliError, ExitCode} from '#core/base/errors.ts'
import {overlap} from '#core/message/subject.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {isOnline} from '../api/offline.ts'
import {listUnreachable} from '../api/pages.ts'
import {
  infoFromAnyReplica,
  isFromLeader,
  type LeaderInfo,
  listReachableStreams,
  type StreamInfo,
} from '../api/streams.ts'
import {DEAD_LETTER_SUBJECTS, DEFAULT_STORE, findMissingSubjects} from './dead-letters.ts'

/**
 * The streams with subjects of dead letters, and a text for each one that has given no information.
 */
export async function listDeadLetterStreams(api: JetStreamApi) {
  const listings = await Promise.all(
    DEAD_LETTER_SUBJECTS.map((subject) => listReachableStreams(api, subject)),
  )
  const byName = new Map(
    listings.flatMap(({items}) => items).map((info) => [info.config.name, info]),
  )
  const stores = [...byName.values()].filter(({config: {subjects = []}}) =>
    subjects.some((subject) => DEAD_LETTER_SUBJECTS.some((all) => overlap(subject, all))),
  )
  const missing = new Map(listings.flatMap(listUnreachable))
  return {stores, unreachable: [...missing].map(([name, reason]) => `stream ${name} ${reason}`)}
}

/**
 * All streams that store dead letters. A user who may not list streams gets the default one.
 *
 * @throws CliError (9) if one of them cannot be reached
 */
export async function deadLetterStreams(api: JetStreamApi): Promise<LeaderInfo[]> {
  try {
    const {stores, unreachable} = await listDeadLetterStreams(api)
    if (unreachable.length > 0) throw unreadable(unreachable.join('; '))
    return stores.filter(isOnline).map(checkLeader)
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    // If it has all subjects, there can be no other stream with dead letters.
    const store = await api.ifPermitted((api) => ifFound(readStore(api, DEFAULT_STORE)))
    if (store && findMissingSubjects([store]).length === 0) return [store]
    throw error
  }
}

/** @throws CliError (9) if the stream has no leader; ApiError (3) if it does not exist */
export const readStore = async (api: JetStreamApi, name: string): Promise<LeaderInfo> =>
  checkLeader(await infoFromAnyReplica(api, name))

/** Checks and reports also read dead letters, so this does not wait for a leader. */
function checkLeader(store: StreamInfo): LeaderInfo {
  if (isFromLeader(store)) return store
  throw unreadable(`stream ${store.config.name} has no leader`)
}

function unreadable(reason: string): CliError {
  return new CliError(`cannot read the dead letters: ${reason}`, {
    exitCode: ExitCode.Partial,
    hint: 'try again when its servers are running',
  })
}
