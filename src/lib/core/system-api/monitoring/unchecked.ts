import {counted} from '#core/output/human.ts'
import type {ServerInfo} from '../answer.ts'
import {fitEachToModel, fitToModel} from '../conform.ts'
import type {Links} from './port.ts'

const VARIABLES = {jetstream: {meta: {leader: '', replicas: [{name: ''}]}}}
const ROUTES = [{remote_id: '', remote_name: ''}]
/** The name of a gateway connection is the id of the other server. */
const GATEWAY = {connection: {name: ''}}

/**
 * Names the servers that others know, but that did not answer at any of the addresses.
 *
 * @param cluster leaves out other clusters
 */
export function findUnchecked(links: Links[], answered: ServerInfo[], cluster?: string): string[] {
  const known = new Set(['', ...answered.flatMap(({id, name}) => [id, name])])
  const routes = links
    .flatMap(({routes}) => fitToModel(routes.routes, ROUTES))
    .filter(({remote_id: id}) => !known.has(id))

  // The meta group may span several clusters.
  const members = cluster ? [] : links.flatMap(listMetaMembers)
  const names = new Set(
    [...routes.map(({remote_name: name}) => name), ...members].filter((name) => !known.has(name)),
  )

  // Routes of 2.9 have no names.
  const unnamed = new Set(routes.map(({remote_id: id}) => id)).size - names.size
  const gateways = cluster ? [] : links.flatMap(listGateways)
  const clusters = new Set(gateways.filter(({id}) => !known.has(id)).map(({name}) => name))

  const unchecked = [...names].sort()
  if (unnamed > 0) unchecked.push(counted(unnamed, 'unnamed server'))
  for (const name of [...clusters].sort()) unchecked.push(`servers of cluster ${name}`)
  return unchecked
}

function listMetaMembers({variables}: Links): string[] {
  const {leader, replicas} = fitToModel(variables, VARIABLES).jetstream.meta
  return [leader, ...replicas.map(({name}) => name)]
}

function listGateways({gateways}: Links): {name: string; id: string}[] {
  const outbound = Object.entries(fitEachToModel(gateways.outbound_gateways, GATEWAY))
  const inbound = Object.entries(fitEachToModel(gateways.inbound_gateways, [GATEWAY]))
  return [...outbound, ...inbound].flatMap(([name, remotes]) =>
    [remotes].flat().map(({connection}) => ({name, id: connection.name})),
  )
}
