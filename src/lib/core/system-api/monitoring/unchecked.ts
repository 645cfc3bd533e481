import {counted} from '#core/output/human.ts'
import type {ServerInfo} from '../answer.ts'
import {fitEachToModel, fitToModel} from '../conform.ts'
import type {Topology} from './port.ts'

// The fields that are read from each page, with their defaults for `fitToModel`.
const VARZ_MODEL = {jetstream: {meta: {leader: '', replicas: [{name: ''}]}}}
const ROUTES_MODEL = [{remote_id: '', remote_name: ''}]
/** The name of a gateway connection is the id of the other server. */
const GATEWAY_MODEL = {connection: {name: ''}}

/**
 * Describes the servers that others know, but that did not answer at any of the addresses. The
 * result is for a warning: `['N3', '1 unnamed server', 'servers of cluster C2']`.
 *
 * @param cluster leaves out other clusters
 */
export function findUnchecked(
  topologies: Topology[],
  answered: ServerInfo[],
  cluster?: string,
): string[] {
  // With '' in this set, fields that a server has left empty are ignored too.
  const checkedIdsAndNames = new Set(['', ...answered.flatMap(({id, name}) => [id, name])])
  const uncheckedRoutes = topologies
    .flatMap(({routez}) => fitToModel(routez.routes, ROUTES_MODEL))
    .filter(({remote_id: id}) => !checkedIdsAndNames.has(id))

  // The meta group may span several clusters.
  const members = cluster ? [] : topologies.flatMap(listMetaMembers)
  const names = new Set(
    [...uncheckedRoutes.map(({remote_name: name}) => name), ...members].filter(
      (name) => !checkedIdsAndNames.has(name),
    ),
  )

  // Routes of 2.9 have ids but no names, and members of the meta group have names but no ids. Each
  // name may belong to one of the routes, so only the surplus of routes is certain to be others.
  const unnamedCount = new Set(uncheckedRoutes.map(({remote_id: id}) => id)).size - names.size
  const gateways = cluster ? [] : topologies.flatMap(listGateways)
  const clusters = new Set(
    gateways.filter(({id}) => !checkedIdsAndNames.has(id)).map(({name}) => name),
  )

  const unchecked = [...names].sort()
  if (unnamedCount > 0) unchecked.push(counted(unnamedCount, 'unnamed server'))
  for (const name of [...clusters].sort()) unchecked.push(`servers of cluster ${name}`)
  return unchecked
}

function listMetaMembers({varz}: Topology): string[] {
  const {leader, replicas} = fitToModel(varz, VARZ_MODEL).jetstream.meta
  return [leader, ...replicas.map(({name}) => name)]
}

/** The cluster name and the server id at the other end of each gateway connection. */
function listGateways({gatewayz}: Topology): {name: string; id: string}[] {
  // For each cluster, a server has one outbound connection, and a list of inbound ones.
  const outbound = Object.entries(fitEachToModel(gatewayz.outbound_gateways, GATEWAY_MODEL))
  const inbound = Object.entries(fitEachToModel(gatewayz.inbound_gateways, [GATEWAY_MODEL]))
  return [...outbound, ...inbound].flatMap(([name, remotes]) =>
    [remotes].flat().map(({connection}) => ({name, id: connection.name})),
  )
}
