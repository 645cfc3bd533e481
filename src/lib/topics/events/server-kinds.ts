import type {Integer} from '#core/base/integers.ts'
import {bytes, counted, formatNumber, nanoDuration} from '#core/output/human.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {
  CLIENT,
  clientFacts,
  type Describe,
  type EventDescription,
  type EventFacts,
  getAccountName,
} from './describe.ts'

const SERVER = {name: '', id: '', cluster: '', ver: ''}
const TRAFFIC = {msgs: 0 as Integer, bytes: 0 as Integer}
const CERTIFICATE = {subject: '', issuer: ''}

/** The fields of events about clients and accounts that are shown. */
const EVENT = {
  server: SERVER,
  client: CLIENT,
  reason: '',
  sent: TRAFFIC,
  received: TRAFFIC,
  acc: '',
  name: '',
  conns: 0 as Integer,
  leafnodes: 0 as Integer,
  slow_consumers: 0 as Integer,
  kind: '',
  peer: CERTIFICATE,
  /** The certificate in the peer's chain that is revoked, or whose status is unknown. */
  link: CERTIFICATE,
}

/** Wraps `describe`, so that fields that an event lacks get their values from `model`. */
const withModel =
  <Event extends object>(model: Event, describe: (event: Event) => EventDescription): Describe =>
  (event) =>
    describe(fitToModel(event as unknown as Event, model))

/** The reasons of disconnections without a problem. */
const NORMAL_REASONS = new Set(['Client Closed', 'Server Shutdown', 'Internal Client'])

/** `user: app cid: 24 in account APP` */
function describeClient(client: typeof CLIENT): string {
  const {user, id, kind, name} = client
  const leafnode = kind === 'Leafnode' ? `leafnode: ${name} ` : ''
  return `${leafnode}${user && `user: ${user} `}cid: ${id} in account ${getAccountName(client)}`
}

const formatTraffic = ({msgs, bytes: size}: typeof TRAFFIC) =>
  `${counted(msgs, 'message')} (${bytes(size)})`

const disconnection = (label: string, title: string) =>
  withModel(EVENT, ({server, client, reason, sent, received}) => ({
    severity: NORMAL_REASONS.has(reason) ? 'info' : 'warning',
    label,
    line: `${describeClient(client)}: ${reason}`,
    title,
    facts: {Reason: reason, Server: server.name},
    parts: {
      Client: clientFacts(client),
      Stats: {
        RTT: client.rtt ? nanoDuration(client.rtt) : '',
        // `received` and `sent` are named from the client's point of view.
        'Client Received': formatTraffic(received),
        'Client Published': formatTraffic(sent),
      },
    },
  }))

const certificateEvent = (label: string, title: string) =>
  withModel(EVENT, ({server, kind, reason, peer, link}) => ({
    severity: 'warning',
    label,
    line: `${peer.subject} at ${server.name}: ${reason}`,
    title,
    facts: {
      Reason: reason,
      Server: server.name,
      'Connection Kind': kind,
      'Invalid Link': link.subject,
    },
    parts: {Certificate: {Subject: peer.subject, Issuer: peer.issuer}},
  }))

const serverLeaving = (label: string, title: string) =>
  withModel(SERVER, ({name, id, cluster, ver}) => ({
    severity: 'warning',
    label,
    line: `${name}${cluster && ` in cluster ${cluster}`}`,
    title,
    facts: {Server: name, ID: id, Cluster: cluster, Version: ver},
  }))

/** Events without a type, by the end of their subject. */
export const BY_SUBJECT: {[end: string]: Describe} = {
  '.SHUTDOWN': serverLeaving('Server Shutdown', 'Server Shutdown'),
  '.LAMEDUCK': serverLeaving('Lame Duck Mode', 'Server Enters Lame Duck Mode'),
  // Newer servers also send a disconnection event.
  '.CLIENT.AUTH.ERR': disconnection('Authentication Error', 'Authentication Error'),
}

const LATENCY = {
  status: 0,
  description: '',
  requestor: CLIENT,
  responder: CLIENT,
  service: 0 as Integer,
  system: 0 as Integer,
  total: 0 as Integer,
}
const SERVICE_INSTANCE = {
  name: '',
  id: '',
  version: '',
  endpoints: [{name: '', subject: '', num_requests: 0 as Integer, num_errors: 0 as Integer}],
}

/** @param formatEndpoint without it, no endpoints are listed */
const serviceEvent = (
  label: string,
  formatEndpoint?: (endpoint: (typeof SERVICE_INSTANCE.endpoints)[number]) => string,
  separator = ', ',
) =>
  withModel(SERVICE_INSTANCE, ({name, id, version, endpoints}) => {
    const listed = formatEndpoint ? endpoints.map(formatEndpoint) : []
    const facts: EventFacts = {Service: name, Version: version, ID: id, Endpoints: listed}
    const line = `${name} ${version} ${id}${listed.length > 0 ? `: ${listed.join(separator)}` : ''}`
    return {severity: 'info', label, line, title: label, facts}
  })

export const SERVER_KINDS: {[type: string]: Describe} = {
  'io.nats.server.advisory.v1.client_connect': withModel(EVENT, ({server, client}) => ({
    severity: 'info',
    label: 'Connection',
    line: describeClient(client),
    title: 'Client Connection',
    facts: {Server: server.name},
    parts: {Client: clientFacts(client)},
  })),
  'io.nats.server.advisory.v1.client_disconnect': disconnection(
    'Disconnection',
    'Client Disconnection',
  ),
  'io.nats.server.advisory.v1.account_connections': withModel(EVENT, (event) => {
    const {server, acc, name, conns, leafnodes, slow_consumers} = event
    return {
      severity: 'info',
      label: 'Account Connections',
      line: `${name || acc} at ${server.name}: ${counted(conns, 'client')}, ${counted(leafnodes, 'leafnode')}`,
      title: 'Connections of an Account',
      facts: {
        Account: name || acc,
        Server: server.name,
        Clients: String(conns),
        Leafnodes: String(leafnodes),
        'Slow Consumers': String(slow_consumers),
      },
    }
  }),
  'io.nats.server.advisory.v1.ocsp_peer_reject': certificateEvent(
    'OCSP Reject',
    'Certificate Rejected by OCSP',
  ),
  'io.nats.server.advisory.v1.ocsp_peer_link_invalid': certificateEvent(
    'OCSP Invalid',
    'Certificate Invalid by OCSP',
  ),
  'io.nats.server.metric.v1.service_latency': withModel(LATENCY, (event) => {
    const {status, description, requestor, responder, service, system, total} = event
    const problem = status >= 400 ? `${status} ${description}`.trim() : ''
    const name = responder.name || responder.user
    const times = {
      'Total Time': nanoDuration(total),
      'Service Time': nanoDuration(service),
      'NATS Time': nanoDuration(system),
    }

    return {
      severity: problem ? 'warning' : 'info',
      label: 'Service Latency',
      line:
        problem ||
        `${nanoDuration(total)}, ${nanoDuration(service)} in the service${name && ` ${name}`}`,
      title: 'Service Latency',
      facts: problem ? {Problem: problem} : times,
      parts: {Requestor: clientFacts(requestor), Responder: clientFacts(responder)},
    }
  }),
  'io.nats.micro.v1.ping_response': serviceEvent('Service Ping'),
  'io.nats.micro.v1.info_response': serviceEvent('Service Info', ({subject}) => subject),
  'io.nats.micro.v1.stats_response': serviceEvent(
    'Service Stats',
    ({name, num_requests, num_errors}) =>
      `${name} ${counted(num_requests, 'request')}, ${formatNumber(num_errors)} failed`,
    '; ',
  ),
}
