import type {Integer} from '#core/base/integers.ts'
import {isObject, tryJson} from '#core/base/json.ts'
import {describePeerState} from '#core/jetstream/cluster/cluster-info.ts'
import {
  bytes,
  counted,
  duration,
  formatNumber,
  localTime,
  nanoDuration,
} from '#core/output/human.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {
  CLIENT,
  clientFacts,
  type Describe,
  type EventDescription,
  type EventFacts,
  type EventSeverity,
  getAccountName,
} from './describe.ts'

const PEER = {
  name: '',
  peer: '',
  current: false,
  offline: false,
  active: 0 as Integer,
  lag: 0 as Integer,
}

/** The shown fields of all JetStream events, each with the value to use if it is missing. */
const EVENT = {
  stream: '',
  consumer: '',
  account: '',
  server: '',
  cluster: '',
  leader: '',
  replicas: [PEER],
  client: CLIENT,
  action: '',
  batch: '',
  reason: '',
  group: '',
  pinned_id: '',
  paused: false,
  pause_until: '',
  start: '',
  end: '',
  stream_seq: 0 as Integer,
  consumer_seq: 0 as Integer,
  deliveries: 0 as Integer,
  ack_time: 0 as Integer,
  bytes: 0 as Integer,
  state: {messages: 0 as Integer, bytes: 0 as Integer},
  dropped: 0 as Integer,
  subject: '',
  request: '',
  response: '',
  prev_quorum: 0 as Integer,
  new_quorum: 0 as Integer,
}
type Event = typeof EVENT

/**
 * Overrides parts of the description that `aboutAsset` builds; `facts` are added to the common
 * ones. In the one-line form, `more` follows the name: `ORDERS > C1` + ` until …`.
 */
type Details = Partial<EventDescription> & {more?: string}

/** Creates the function that describes events about an asset: a stream, consumer or cluster. */
const aboutAsset =
  (
    severity: EventSeverity,
    label: string,
    title: string,
    detailsOf: (event: Event) => Details = () => ({}),
  ): Describe =>
  (value) => {
    const event = fitToModel(value as unknown as Event, EVENT)
    const {stream, consumer, cluster, account} = event
    const name = consumer ? `${stream} > ${consumer}` : stream || cluster
    const {more = '', facts, ...details} = detailsOf(event)

    // Only the system account receives the name of the account.
    const line = `${name}${more}${account && ` in account ${account}`}`
    return {
      severity,
      label,
      line,
      title,
      facts: {[labelAsset(event)]: name, Account: account, ...facts},
      ...details,
    }
  }

/** Creates the function that describes events about a server. `more` follows its name. */
const aboutServer =
  (
    severity: EventSeverity,
    label: string,
    title: string,
    detailsOf: (event: Event) => [more: string, facts?: EventFacts],
  ) =>
  (value: object): EventDescription => {
    const event = fitToModel(value as Event, EVENT)
    const [more, facts] = detailsOf(event)
    const {server, cluster} = event
    return {
      severity,
      label,
      line: `${server} ${more}`,
      title,
      facts: {Server: server, Cluster: cluster, ...facts},
    }
  }

const ACTIONS: {[action: string]: string} = {create: 'Create', modify: 'Update', delete: 'Delete'}

/** Supplies the label and the title, which depend on the action: `Stream Create`. */
function actionOn(what: string, {action}: Event): Details {
  const label = `${what} ${ACTIONS[action] ?? action}`
  return {label, title: `${label} Action`}
}

/** The size and duration of a backup or a restore, as far as the event has them. */
function transferDetails({start, end, bytes: sent, state, client}: Event): Details {
  const stored = state.messages
    ? `${counted(state.messages, 'message')}, ${bytes(state.bytes)}`
    : ''
  const size = sent ? bytes(sent) : stored
  const took = end ? duration(Math.max(0, Date.parse(end) - Date.parse(start)) || 0) : ''
  const more = [size, took && `in ${took}`].filter(Boolean).join(' ')

  return {
    more: more && `: ${more}`,
    facts: {Size: size, Took: took},
    parts: {Client: clientFacts(client)},
  }
}

const deliveryDetails = ({stream_seq, deliveries, reason}: Event): Details => ({
  more: `: message ${stream_seq}, delivered ${counted(deliveries, 'time')}${reason && `: ${reason}`}`,
  facts: {
    'Stream Sequence': formatNumber(stream_seq),
    Deliveries: formatNumber(deliveries),
    Reason: reason,
  },
})

const pinDetails = ({group, pinned_id, reason}: Event): Details => ({
  more: ` group ${group}: ${pinned_id || reason}`,
  facts: {'Priority Group': group, 'Pinned ID': pinned_id, Reason: reason},
})

const describeOffline = ({replicas}: Event): string => {
  const names = replicas.filter(({offline}) => offline).map(({name}) => name)
  return names.length > 0 ? `offline: ${names.join(', ')}` : ''
}

const elected = (what: string): Describe =>
  aboutAsset('info', `${what} Leader`, `${what} Has a New Leader`, (event) => {
    const {replicas, leader: id} = event
    // The meta group names its leader by the ID of the peer.
    const leader = replicas.find(({peer}) => peer === id)?.name ?? id
    const offline = describeOffline(event)

    return {
      severity: offline ? 'warning' : 'info',
      more: `: ${leader}${offline && `, ${offline}`}`,
      facts: {Leader: leader, Replicas: replicas.map(describePeerState)},
    }
  })

const quorumLost = (what: string): Describe =>
  aboutAsset('critical', `${what} Quorum Lost`, `${what} Lost Its Quorum`, (event) => {
    const offline = describeOffline(event)
    return {
      more: offline && `: ${offline}`,
      facts: {Replicas: event.replicas.map(describePeerState)},
    }
  })

function errorIn(response: string) {
  // Most responses have no error, and some are long, so the start is searched before parsing.
  if (!response.slice(0, 200).includes('"error"')) return undefined
  const answer = tryJson(response)
  return isObject(answer) && answer.error
    ? fitToModel(answer.error, {code: 0, err_code: 0, description: ''})
    : undefined
}

function apiAudit(value: object): EventDescription {
  const {server, subject, request, response, client} = fitToModel(value as Event, EVENT)
  const error = errorIn(response)
  const problem = error ? `${error.description} (${error.err_code || error.code})` : ''
  const user = getAccountName(client) && `${client.user} @ ${getAccountName(client)}`

  return {
    severity: error && error.code >= 500 ? 'warning' : 'info',
    label: 'JS API',
    line: `${[subject, user].filter(Boolean).join(' ')}${problem && `: ${problem}`}`,
    title: 'JetStream API Access',
    facts: {
      Server: server,
      Subject: subject,
      Error: problem,
      Request: request || 'none',
      Response: response,
    },
    parts: {Client: clientFacts(client)},
  }
}

const acknowledgement = aboutAsset('info', 'JS Ack', 'Acknowledgement Sample', (event) => {
  const {stream, consumer, stream_seq, consumer_seq, deliveries, ack_time} = event
  const message = `${stream} (${stream_seq}) > ${consumer} (${consumer_seq})`
  return {
    line: `${message}: acknowledged after ${nanoDuration(ack_time)}, delivered ${counted(deliveries, 'time')}`,
    facts: {
      'Stream Sequence': formatNumber(stream_seq),
      'Consumer Sequence': formatNumber(consumer_seq),
      Deliveries: formatNumber(deliveries),
      'Acknowledged After': nanoDuration(ack_time),
    },
  }
})

const ADVISORIES: {[name: string]: Describe} = {
  stream_action: aboutAsset('info', '', '', (event) => ({
    severity: event.action === 'delete' ? 'warning' : 'info',
    ...actionOn('Stream', event),
  })),
  snapshot_create: aboutAsset('info', 'Backup Start', 'Stream Backup Started', transferDetails),
  snapshot_complete: aboutAsset('info', 'Backup End', 'Stream Backup Ended', transferDetails),
  restore_create: aboutAsset('info', 'Restore Start', 'Stream Restore Started', transferDetails),
  restore_complete: aboutAsset('info', 'Restore End', 'Stream Restore Ended', transferDetails),
  stream_batch_abandoned: aboutAsset(
    'warning',
    'Batch Abandoned',
    'Batch of Messages Abandoned',
    ({batch, reason}) => ({
      more: `: batch ${batch}, ${reason}`,
      facts: {Batch: batch, Reason: reason},
    }),
  ),
  consumer_action: aboutAsset('info', '', '', (event) => actionOn('Consumer', event)),
  consumer_pause: aboutAsset(
    'info',
    'Consumer Resume',
    'Consumer Resumed',
    ({paused, pause_until}) => {
      const until = localTime(pause_until)
      const facts = {'Paused Until': until}
      return paused
        ? {label: 'Consumer Pause', title: 'Consumer Paused', more: ` until ${until}`, facts}
        : {}
    },
  ),
  consumer_group_pinned: aboutAsset(
    'info',
    'Client Pinned',
    'Priority Group Has a Client',
    pinDetails,
  ),
  consumer_group_unpinned: aboutAsset(
    'info',
    'Client Unpinned',
    'Priority Group Lost Its Client',
    pinDetails,
  ),
  max_deliver: aboutAsset(
    'warning',
    'Max Deliveries',
    'Delivery Attempts Exceeded',
    deliveryDetails,
  ),
  nak: aboutAsset('info', 'Message Nak', 'Message Not Acknowledged', deliveryDetails),
  terminated: aboutAsset('warning', 'Message Term', 'Message Terminated', deliveryDetails),
  api_audit: apiAudit,
  api_limit_reached: aboutServer(
    'critical',
    'JS API Limit',
    'JetStream API Limit Reached',
    ({dropped}) => [
      `dropped ${counted(dropped, 'request')}`,
      {'Dropped Requests': String(dropped)},
    ],
  ),
  domain_leader_elected: elected('Cluster'),
  stream_leader_elected: elected('Stream'),
  consumer_leader_elected: elected('Consumer'),
  stream_quorum_lost: quorumLost('Stream'),
  consumer_quorum_lost: quorumLost('Consumer'),
  server_out_of_space: aboutServer(
    'critical',
    'Out of Space',
    'Server Out of Space',
    ({stream}) => ['switched JetStream off', {Stream: stream}],
  ),
  server_removed: aboutServer(
    'warning',
    'Peer Removed',
    'Server Removed from the Meta Group',
    ({cluster}) => [`from cluster ${cluster}`],
  ),
  meta_rescue: aboutServer(
    'warning',
    'Meta Rescue',
    'Meta Group Rescued',
    ({cluster, prev_quorum, new_quorum}) => [
      `changed the quorum of cluster ${cluster} from ${prev_quorum} to ${new_quorum}`,
      {'Previous Quorum': String(prev_quorum), 'New Quorum': String(new_quorum)},
    ],
  ),
}

export const JETSTREAM_KINDS: {[type: string]: Describe} = {
  'io.nats.jetstream.metric.v1.consumer_ack': acknowledgement,
  ...Object.fromEntries(
    Object.entries(ADVISORIES).map(([name, describe]) => [
      `io.nats.jetstream.advisory.v1.${name}`,
      describe,
    ]),
  ),
}

function labelAsset({stream, consumer}: {stream: string; consumer: string}): string {
  if (consumer) return 'Consumer'
  return stream ? 'Stream' : 'Cluster'
}
