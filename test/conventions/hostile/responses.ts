import {KINDS} from '#topics/events/event.ts'
import {EVIL, SLY} from './text.ts'

/** Adds hostile text wherever a server or another user could put it. */
export function withHostileText(answer: unknown): unknown {
  const cluster = {
    name: EVIL,
    leader: EVIL,
    raft_group: EVIL,
    replicas: [{name: EVIL, offline: true, active: 1e9}],
  }

  const source = {
    name: EVIL,
    external: {api: EVIL},
    error: {code: 500, description: EVIL},
    lag: 3,
    active: 1e9,
  }

  const info = (value: Record<string, unknown>) => ({
    ...value,
    ...('state' in value
      ? {
          mirror: source,
          sources: [{...source, filter_subject: EVIL}],
          alternates: [{name: EVIL, cluster: EVIL}],
        }
      : {}),
    ...('config' in value ? {cluster} : {}),
  })

  const {streams, consumers, ...whole} = answer as Record<string, unknown>
  const list = (items: unknown) =>
    (items as unknown[]).map((item) =>
      typeof item === 'object' ? info(item as Record<string, unknown>) : item,
    )

  return {
    ...info(whole),
    ...(Array.isArray(streams) ? {streams: list(streams), offline: {[EVIL]: EVIL}} : {}),
    ...(Array.isArray(consumers) ? {consumers: list(consumers), offline: {[EVIL]: EVIL}} : {}),
  }
}

/** The responses of a server, with hostile text in all fields. */
export function serverAnswer(subject: string): string {
  const peer = {name: SLY, peer: SLY}
  const cluster = {
    name: SLY,
    leader: SLY,
    raft_group: SLY,
    replicas: [{...peer, name: `other${SLY}`}],
  }

  const consumer_detail = [{name: SLY, cluster}]
  const subjects = {
    subject: EVIL,
    account: EVIL,
    local_subject: EVIL,
    type: EVIL,
    response_type: EVIL,
  }

  const account = {account_name: EVIL, update_time: EVIL, issuer_key: EVIL, name_tag: EVIL}
  const data: Record<string, object> = {
    PING: {active_servers: 1},
    ACCOUNTZ: {
      account_detail: {
        ...account,
        imports: [subjects],
        exports: [{...subjects, approved_accounts: [EVIL]}],
        mappings: {[EVIL]: [{subject: EVIL, cluster: EVIL}]},
      },
    },
    CONNZ: {
      connections: [
        ...Array.from({length: 9}, (_, cid) => ({
          cid,
          kind: 'Client',
          name: EVIL,
          account: EVIL,
          reason: EVIL,
        })),
        null,
        {cid: null, port: EVIL, in_msgs: EVIL, start: 7, subscriptions: [], name: {}},
        {ip: EVIL, lang: EVIL, subscriptions_list: [EVIL]},
      ],
    },
    GATEWAYZ: {
      name: EVIL,
      outbound_gateways: {[EVIL]: {connection: {ip: EVIL}}},
      inbound_gateways: {[EVIL]: [null]},
    },
    HEALTHZ: {status: EVIL, error: EVIL},
    JSZ: {
      meta_cluster: {...cluster, ...peer},
      account_details: [
        {name: EVIL, id: EVIL, stream_detail: [{name: EVIL, cluster, consumer_detail}]},
      ],
    },
    LEAFZ: {leafs: [null, {name: EVIL, account: EVIL, ip: EVIL, rtt: EVIL, compression: EVIL}]},
    ROUTEZ: {routes: [null, {remote_name: EVIL, account: EVIL, ip: EVIL, rtt: EVIL}]},
    STATSZ: {cpu: EVIL, sent: null, jetstream: {meta: {leader: EVIL, snapshot: {last_time: EVIL}}}},
    STATZ: {account_statz: [null, {acc: EVIL, conns: 1, sent: EVIL}]},
    VARZ: {
      server_name: EVIL,
      version: EVIL,
      uptime: EVIL,
      cpu: EVIL,
      start: EVIL,
      config_load_time: EVIL,
      config_digest: EVIL,
    },
  }

  const server = {name: SLY, id: SLY, host: SLY, cluster: SLY, ver: SLY, tags: [SLY], time: EVIL}
  return JSON.stringify({server, data: data[subject.split('.').at(-1)!] ?? {}})
}

/** The responses of a service instance, with hostile text in all fields. */
export function serviceAnswer(): string {
  const endpoint = {name: SLY, subject: 'ask.x', queue_group: EVIL, metadata: {[EVIL]: EVIL}}
  const stats = {last_error: EVIL, processing_time: EVIL, data: {[EVIL]: EVIL}}
  const about = {version: EVIL, description: EVIL, started: EVIL, metadata: {[EVIL]: EVIL}}
  return JSON.stringify({name: SLY, id: SLY, ...about, endpoints: [{...endpoint, ...stats}, null]})
}

/** Events of all kinds with hostile text, and invalid ones. */
export function evilEvents(): string[] {
  const one = {
    name: EVIL,
    id: EVIL,
    acc: EVIL,
    user: EVIL,
    kind: EVIL,
    ver: EVIL,
    lang: EVIL,
    subject: EVIL,
    issuer: EVIL,
  }

  const texts = [
    'id',
    'stream',
    'consumer',
    'account',
    'subject',
    'response',
    'reason',
    'action',
    'leader',
    'cluster',
    'name',
  ]

  const event = {
    ...Object.fromEntries(texts.map((field) => [field, EVIL])),
    client: one,
    server: one,
    peer: one,
    responder: one,
    replicas: [one, null],
    endpoints: [one],
  }
  return [...[...KINDS.keys(), EVIL].map((type) => JSON.stringify({...event, type})), EVIL]
}
