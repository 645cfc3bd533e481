import type {Integer} from '#core/base/integers.ts'
import {bytes, duration, goDuration, localTime, number, span} from '#core/output/human.ts'
import {type Row, renderRecord, type Section} from '#core/output/layout/record.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {conform, integers, texts} from '#core/system-api/conform.ts'

const VARIABLES = {
  ...texts(
    'version',
    'git_commit',
    'go',
    'start',
    'config_load_time',
    'config_digest',
    'uptime',
    'host',
  ),
  ...integers(
    'max_connections',
    'max_subscriptions',
    'max_payload',
    'write_deadline',
    'gomemlimit',
    'mem',
  ),
  ...integers(
    'connections',
    'subscriptions',
    'slow_consumers',
    'in_msgs',
    'out_msgs',
    'in_bytes',
    'out_bytes',
  ),
  auth_required: false,
  tls_required: false,
  port: 0,
  connect_urls: [''],
  tags: [''],
  tls_timeout: 0,
  cores: 0,
  cpu: 0,
  gomaxprocs: 0,
  cluster: {name: '', addr: '', cluster_port: 0, urls: ['']},
  gateway: {name: '', host: '', port: 0, gateways: [{name: ''}]},
  jetstream: {
    config: {
      ...texts('store_dir', 'domain'),
      ...integers('max_memory', 'max_storage', 'sync_interval'),
      compress_ok: false,
      strict: false,
      sync_always: false,
    },
    stats: {
      ...integers('accounts', 'memory', 'storage'),
      api: integers('level', 'total', 'errors'),
    },
    limits: {
      ...integers(
        'max_ha_assets',
        'max_ack_pending',
        'max_request_batch',
        'max_duplicate_window',
        'max_batch_size',
      ),
      ...integers('max_batch_timeout', 'max_batch_inflight_per_stream', 'max_batch_inflight_total'),
    },
  },
}
type Variables = typeof VARIABLES

/** @param data of VARZ */
export function renderServerInfo(server: ServerInfo, data: object): string {
  const variables = conform(data, VARIABLES)
  const {tls_timeout, write_deadline, cluster, gateway} = variables
  const sections: Section[] = [
    {title: 'Process Details', rows: processRows(variables)},
    {
      title: 'Connection Details',
      rows: [
        ['Auth Required', variables.auth_required],
        ['TLS Required', variables.tls_required],
        ['Host', `${variables.host}:${variables.port}`],
        ['Client URLs', listed(variables.connect_urls)],
      ],
    },
    {title: 'JetStream', rows: server.jetstream ? jetstreamRows(variables.jetstream) : []},
    {
      title: 'Limits',
      rows: [
        ['Maximum Connections', number(variables.max_connections)],
        ['Maximum Subscriptions', number(variables.max_subscriptions)],
        ['Maximum Payload', bytes(variables.max_payload)],
        ['TLS Timeout', duration(tls_timeout * 1000)],
        ['Write Deadline', span(write_deadline)],
      ],
    },
    {title: 'Statistics', rows: statisticsRows(variables)},
    {
      title: 'Cluster',
      rows: [
        ['Name', cluster.name],
        ['Tags', variables.tags.join(', ') || undefined],
        ['Host', `${cluster.addr}:${cluster.cluster_port}`],
        ['URLs', listed(cluster.urls)],
      ],
    },
    {
      title: 'Super Cluster',
      rows: [
        ['Name', gateway.name],
        ['Host', `${gateway.host}:${gateway.port}`],
        ['Clusters', listed(gateway.gateways.map(({name}) => name))],
      ],
    },
  ]

  const absent = [
    ...(server.jetstream ? [] : ['JetStream']),
    ...(cluster.name ? [] : ['Cluster']),
    ...(gateway.name ? [] : ['Super Cluster']),
  ]

  const shown = sections.filter(({title}) => !title || !absent.includes(title))
  return renderRecord(`Server information for ${server.name} (${server.id})`, shown)
}

const listed = (texts: string[]) => (texts.length > 0 ? texts : undefined)

const processRows = (variables: Variables): Row[] => [
  ['Version', variables.version],
  ['Git Commit', variables.git_commit],
  ['Go Version', variables.go],
  ['Start Time', variables.start && localTime(variables.start)],
  ['Configuration Load Time', variables.config_load_time && localTime(variables.config_load_time)],
  ['Configuration Digest', variables.config_digest || undefined],
  ['Uptime', variables.uptime],
]

const statisticsRows = (variables: Variables): Row[] => [
  ['CPU Cores', `${variables.cores} ${variables.cpu.toFixed(2)}%`],
  ['GOMAXPROCS', variables.gomaxprocs],
  ['GOMEMLIMIT', variables.gomemlimit > 0 ? number(variables.gomemlimit) : undefined],
  ['Memory', bytes(variables.mem)],
  ['Connections', number(variables.connections)],
  ['Subscriptions', number(variables.subscriptions)],
  ['Messages', `${number(variables.in_msgs)} in ${number(variables.out_msgs)} out`],
  ['Bytes', `${bytes(variables.in_bytes)} in ${bytes(variables.out_bytes)} out`],
  ['Slow Consumers', number(variables.slow_consumers)],
]

function jetstreamRows({config, stats, limits}: Variables['jetstream']): Row[] {
  const orUnlimited = (value: Integer, show: (value: Integer) => string = number) =>
    Number(value) > 0 ? show(value) : 'unlimited'
  return [
    ['Domain', config.domain],
    ['API Support Level', number(stats.api.level)],
    ['Storage Directory', config.store_dir],
    ['Active Accounts', number(stats.accounts)],
    ['Memory In Use', bytes(stats.memory)],
    ['File In Use', bytes(stats.storage)],
    ['API Requests', number(stats.api.total)],
    ['API Errors', number(stats.api.errors)],
    ['Always sync writes to disk', config.sync_always],
    ['Write sync Frequency', goDuration(Number(config.sync_interval) / 1e6)],
    ['Maximum Memory Storage', bytes(config.max_memory)],
    ['Maximum File Storage', bytes(config.max_storage)],
    ['Cluster Message Compression', config.compress_ok],
    ['Maximum HA Assets', orUnlimited(limits.max_ha_assets)],
    ['Maximum Ack Pending', orUnlimited(limits.max_ack_pending)],
    ['Maximum Request Batch', orUnlimited(limits.max_request_batch)],
    ['Maximum Duplicate Window', orUnlimited(limits.max_duplicate_window, span)],
    ['Maximum Messages Per Batch', number(limits.max_batch_size)],
    ['Maximum Batch Timeout', span(limits.max_batch_timeout)],
    ['Maximum Open Batches Per Stream', number(limits.max_batch_inflight_per_stream)],
    ['Maximum Open Batches Per Server', number(limits.max_batch_inflight_total)],
    ['Strict API Parsing', config.strict],
  ]
}
