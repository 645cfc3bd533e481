import {CliError} from '#core/base/errors.ts'
import {counted} from '#core/output/human.ts'
import {NOT_CHECKED, type ObjectProblem} from '#core/output/layout/findings.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {Servers} from '#core/system-api/servers.ts'
import type {LeafFacts} from '../server-facts.ts'
import type {System} from '../system/system.ts'
import {formatNames} from '../thresholds/status.ts'

export const CHECK_REMOTES =
  'read the log of the leaf node; check that the hub is up, and the address and login in `remotes`'

/** Server 2.9 does not say which side is the hub. */
const CONNECTION = {account: '', port: 0, is_spoke: true}

/** Whether the number of connections leaves open which remotes are connected. */
const isUnclear = ({remotes, count, isListening}: LeafFacts): boolean =>
  remotes.length > 0 && count > 0 && (isListening || count < remotes.length)

/** Lists the leaf node connections only if that is needed, because a hub can have thousands. */
export async function addLeafConnections(system: System, servers: Servers): Promise<void> {
  if (!system.servers.some(({leaf}) => isUnclear(leaf))) return

  try {
    await servers.ask({kind: 'LEAFZ', expect: system.servers.length}, ({server, data}) => {
      const facts = system.servers.find(({id}) => id === server.id)
      if (facts) facts.leaf.connections = fitToModel(data.leafs, [CONNECTION])
    })
  } catch (error) {
    // `listUncheckedRemotes` names these servers.
    if (!(error instanceof CliError)) throw error
  }
}

/** Finds the remotes in the configuration of a leaf node that it is not connected to. */
export const missingRemotes = ({servers}: System): ObjectProblem[] =>
  servers.flatMap(({name, leaf}) =>
    describeMissing(leaf).map((evidence) => ({object: name, evidence})),
  )

/** Remotes are counted, because a server also connects to addresses that it learns from its hub. */
function describeMissing({remotes, count, connections}: LeafFacts): string[] {
  if (!connections) return describeShortfall(remotes, count)

  return [...new Set(remotes.map(({account}) => account))].flatMap((account) => {
    const wanted = remotes.filter((remote) => remote.account === account)
    // A remote with `hub: true` reverses the roles, so only its port shows who has connected.
    const hasPort = (port: number) =>
      wanted.some(({urls}) => urls.some((url) => url.endsWith(`:${port}`)))
    const outgoing = connections
      .filter((connection) => (connection.account || '$G') === (account || '$G'))
      .filter(({is_spoke, port}) => is_spoke || hasPort(port))
    return describeShortfall(wanted, outgoing.length)
  })
}

function describeShortfall(remotes: LeafFacts['remotes'], connected: number): string[] {
  if (connected >= remotes.length) return []

  const urls = formatNames([...new Set(remotes.flatMap(({urls}) => urls))])
  const accounts = [...new Set(remotes.flatMap(({account}) => account || []))]
  const state =
    connected === 0
      ? `is not connected to ${urls}`
      : `is connected to only ${connected} of ${counted(remotes.length, 'remote')} (${urls})`
  if (accounts.length === 0) return [state]
  return [`${state} for ${accounts.length > 1 ? 'accounts' : 'account'} ${formatNames(accounts)}`]
}

/** Notes on servers whose connections may be those of other leaf nodes, and not to their hub. */
export const listUncheckedRemotes = ({servers}: System) =>
  servers
    .filter(({leaf}) => isUnclear(leaf) && !leaf.connections)
    .map(({name}) => ({
      check: 'leafnodes' as const,
      object: name,
      evidence: `${NOT_CHECKED}: its leaf node connections could not be listed`,
      command: 'nats server report leafnodes',
    }))
