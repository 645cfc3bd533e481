import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {userInfo} from '#core/connection/login/user-info.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound, isUnreachable} from '#core/jetstream/api/api-error.ts'
import type {ClusterInfo} from '#core/jetstream/api/cluster.ts'
import {streamNames} from '#core/jetstream/api/streams.ts'
import type {ObjectProblem} from '#core/output/layout/findings.ts'
import {describeSilent, mergeUnknown, silentServers} from '../system/rules.ts'
import type {OwnAccount, System} from '../system/system.ts'
import {formatNames} from '../thresholds/status.ts'

// A server only reports the streams and consumers that it has itself. So the system account cannot
// see those whose servers are all down. A user of their account can list their names.

/** How long a stream or consumer that no server has reported gets to answer, in milliseconds. */
const MAX_WAIT_MS = 1000

/** The servers that are down and may have streams. */
function listDownServers(system: System): string[] {
  const metaMembers = [...system.meta.values()].flatMap(({peers}) => peers.map(({name}) => name))
  const silent = silentServers(system).map(({object}) => object)
  // The followers of a leader that has just failed may not list the members.
  const areMembersKnown = system.meta.values().every(({leader}) => leader)
  return areMembersKnown ? silent.filter((name) => metaMembers.includes(name)) : silent
}

/**
 * Finds the streams and consumers of an account that no server has reported.
 *
 * @param connect only called if a server is down
 * @returns undefined if no server that may have streams is down
 */
export async function readOwnAccount(
  system: System,
  connect: () => Promise<JetStreamApi>,
): Promise<OwnAccount | undefined> {
  if (listDownServers(system).length === 0) return undefined

  try {
    const api = await connect()
    const {account, account_name: name = account} = await userInfo(api.connection)
    const reported = system.streams.filter(
      (stream) => account === undefined || [account, name].includes(stream.account),
    )
    return {name, offline: await findOffline(api, reported)}
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {offline: [], failure: error.message}
  }
}

async function findOffline(api: JetStreamApi, reported: System['streams']) {
  const byName = new Map(reported.map((stream) => [stream.name, stream]))
  const unreported: OwnAccount['offline'] = []
  await forEachConcurrently(await streamNames(api), CONCURRENCY.requests, async (stream) => {
    const listing = await ifFound(api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers'))
    const names = listing?.items ?? []
    const known = byName.get(stream)
    if (!known) {
      unreported.push({stream, consumers: names})
      return
    }

    for (const consumer of names) {
      if (!known.consumers.has(consumer)) unreported.push({stream, consumer, consumers: []})
    }
  })

  // They may have been created since the servers answered.
  const offline: OwnAccount['offline'] = []
  // Most of these requests get no answer, so they cause little load.
  await forEachConcurrently(unreported, CONCURRENCY.messages, async (item) => {
    const {stream, consumer} = item
    const subject = consumer ? `CONSUMER.INFO.${stream}.${consumer}` : `STREAM.INFO.${stream}`
    if (await isOffline(api, subject)) offline.push(item)
  })
  return offline
}

async function isOffline(api: JetStreamApi, subject: string): Promise<boolean> {
  try {
    const info = await ifFound(api.request(subject, undefined, MAX_WAIT_MS))
    return info !== undefined && !(info.cluster as ClusterInfo | undefined)?.leader
  } catch (error) {
    if (!isUnreachable(error)) throw error
    return true
  }
}

/** Reports offline streams and consumers, and warns of the accounts that were not searched. */
export function offlineStreams(system: System): ObjectProblem[] {
  const down = listDownServers(system)
  if (down.length === 0) return []

  const {own} = system
  const servers = formatNames(mergeUnknown(down))
  const account = own?.name ? `account ${own.name}` : 'your account'
  const cause = `is offline while ${describeSilent(down)}`
  const found = (own?.offline ?? []).map(({stream, consumer, consumers}) => ({
    object: `${consumer ? `${consumer} of ` : ''}${stream} in ${account}`,
    evidence:
      consumers.length > 0 ? `${cause}, with its consumers ${formatNames(consumers)}` : cause,
  }))

  const isOwnAccountListed = own !== undefined && own.failure === undefined
  const reason = own?.failure ? ` (yours failed: ${own.failure})` : ''
  const blindSpotWarning: ObjectProblem = {
    object: isOwnAccountListed ? `accounts other than ${own.name ?? 'yours'}` : 'all accounts',
    evidence: `the system account cannot see what is only on ${servers}; a user of each account can list it${reason}`,
    severity: 'warning',
  }
  return [...found.toSorted((a, b) => (a.object < b.object ? -1 : 1)), blindSpotWarning]
}
