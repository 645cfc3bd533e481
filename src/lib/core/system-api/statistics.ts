// Archives and monitoring ports have no STATSZ responses, so these are built from VARZ, ROUTEZ and
// GATEWAYZ. Each model names the fields that are read, with their defaults for `fitToModel`.

import {NotFoundError} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import type {ServerResponse} from './answer.ts'
import {fitEachToModel, fitToModel, integerFields, pickModelFields} from './conform.ts'
import type {EndpointKind, RequestOutcome, ServerQuestion, Servers} from './servers.ts'

const TRAFFIC = integerFields('in_msgs', 'in_bytes', 'out_msgs', 'out_bytes')
const VARZ_MODEL = {
  start: '',
  ...TRAFFIC,
  ...integerFields(
    'mem',
    'cores',
    'cpu',
    'connections',
    'total_connections',
    'subscriptions',
    'slow_consumers',
  ),
}
const ROUTE_MODEL = {remote_name: '', ...integerFields('rid', 'pending_size'), ...TRAFFIC}
const GATEWAY_MODEL = {connection: {...integerFields('cid'), ...TRAFFIC}}

const traffic = ({in_msgs, in_bytes, out_msgs, out_bytes}: typeof TRAFFIC) => ({
  sent: {msgs: out_msgs, bytes: out_bytes},
  received: {msgs: in_msgs, bytes: in_bytes},
})

/** Answers a question for STATSZ from the other responses in an archive. */
export async function askStatistics(
  archive: Servers,
  {select, expect}: Pick<ServerQuestion, 'select' | 'expect'>,
  read: (answer: ServerResponse) => void,
): Promise<RequestOutcome> {
  const routes = await collectData(archive, 'ROUTEZ')
  const gateways = await collectData(archive, 'GATEWAYZ')
  return archive.ask({kind: 'VARZ', select, expect}, (answer) => {
    const {id} = answer.server
    read({...answer, data: toStatistics(answer.data, routes.get(id), gateways.get(id))})
  })
}

/** Builds the data of STATSZ from that of VARZ, ROUTEZ and GATEWAYZ. */
export function toStatistics(varz: Json, routez: unknown, gatewayz: unknown): Json {
  const {in_msgs, in_bytes, out_msgs, out_bytes, ...variables} = pickModelFields(varz, VARZ_MODEL)
  return {
    ...variables,
    ...traffic({in_msgs, in_bytes, out_msgs, out_bytes}),
    routes: readRoutes(routez),
    gateways: readGateways(gatewayz),
  }
}

/** The responses by server id; empty if the archive has none of this kind. */
async function collectData(archive: Servers, kind: EndpointKind): Promise<Map<string, Json>> {
  const data = new Map<string, Json>()
  await archive
    .ask({kind}, (answer) => data.set(answer.server.id, answer.data))
    .catch((error) => {
      if (!(error instanceof NotFoundError)) throw error
    })
  return data
}

const readRoutes = (data: unknown) =>
  fitToModel(data, {routes: [ROUTE_MODEL]}).routes.map((route) => ({
    rid: route.rid,
    name: route.remote_name,
    ...traffic(route),
    pending: route.pending_size,
  }))

function readGateways(data: unknown) {
  const {outbound_gateways, inbound_gateways} = fitToModel(data, {
    outbound_gateways: {},
    inbound_gateways: {},
  })
  const inbound = inbound_gateways as {[cluster: string]: unknown}

  return Object.entries(fitEachToModel(outbound_gateways, GATEWAY_MODEL)).map(
    ([name, {connection}]) => {
      const incoming = inbound[name]
      return {
        gwid: connection.cid,
        name,
        ...traffic(connection),
        inbound_connections: Array.isArray(incoming) ? incoming.length : 0,
      }
    },
  )
}
