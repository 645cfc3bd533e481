import type {Integer} from '#core/base/integers.ts'
import {
  bytes,
  duration,
  formatNumber,
  goDuration,
  localTime,
  nanoDuration,
} from '#core/output/human.ts'
import {type Row, renderRecord, type Section} from '#core/output/layout/record.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'

/** The model of VARZ. `tls_timeout` is in seconds, other numeric durations in nanoseconds. */
const VARIABLES = {
  ...textFields(
    'version',
    'git_commit',
    'go',
    'start',
    'config_load_time',
    'config_digest',
    'uptime',
    'host',
  ),
  ...integerFields(
    'max_connections',
    'max_subscriptions',
    'max_payload',
    'write_deadline',
    'gomemlimit',
    'mem',
  ),
  ...integerFields(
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
      ...textFields('store_dir', 'domain'),
      ...integerFields('max_memory', 'max_storage', 'sync_interval'),
      compress_ok: false,
      strict: false,
      sync_always: false,
    },
    stats: {
      ...integerFields('accounts', 'memory', 'storage'),
      api: integerFields('level', 'total', 'errors'),
    },
    limits: {
      ...integerFields(
        'max_ha_assets',
        'max_ack_pending',
        'max_request_batch',
        'max_duplicate_window',
        'max_batch_size',
      ),
      ...integerFields(
        'max_batch_timeout',
        'max_batch_inflight_per_stream',
        'max_batch_inflight_total',
      ),
    },
  },
}
type Variables = typeof VARIABLES

/** @param data of VARZ */
export function renderServerInfo(server: ServerInfo, data: object): string {
  const variables = fitToModel(data, VARIABLES)
  const {tls_timeout, write_deadline, cluster, gateway} = variables
  const sections: Section[] = [
    {title: 'Process Details', rows: processRows(variables)},
    {
      title: 'Connection Details',
      rows: [
        ['Auth Required', variables.auth_required],
        ['TLS Required', variables.tls_required],
        ['Host', `${variables.host}:${variables.port}`],
        ['Client URLs', nonEmpty(variables.connect_urls)],
      ],
    },
    {title: 'JetStream', rows: server.jetstream ? jetstreamRows(variables.jetstream) : []},
    {
      title: 'Limits',
      rows: [
        ['Maximum Connections', formatNumber(variables.max_connections)],
        ['Maximum Subscriptions', formatNumber(variables.max_subscriptions)],
        ['Maximum Payload', bytes(variables.max_payload)],
        ['TLS Timeout', duration(tls_timeout * 1000)],
        ['Write Deadline', nanoDuration(write_deadline)],
      ],
    },
    {title: 'Statistics', rows: statisticsRows(variables)},
    {
      title: 'Cluster',
      rows: [
        ['Name', cluster.name],
        ['Tags', variables.tags.join(', ') || undefined],
        ['Host', `${cluster.addr}:${cluster.cluster_port}`],
        ['URLs', nonEmpty(cluster.urls)],
      ],
    },
    {
      title: 'Super Cluster',
      rows: [
        ['Name', gateway.name],
        ['Host', `${gateway.host}:${gateway.port}`],
        ['Clusters', nonEmpty(gateway.gateways.map(({name}) => name))],
      ],
    },
  ]

  const absentTitles = [
    ...(server.jetstream ? [] : ['JetStream']),
    ...(cluster.name ? [] : ['Cluster']),
    ...(gateway.name ? [] : ['Super Cluster']),
  ]

  const shown = sections.filter(({title}) => !title || !absentTitles.includes(title))
  return renderRecord(`Server information for ${server.name} (${server.id})`, shown)
}

const nonEmpty = (texts: string[]) => (texts.length > 0 ? texts : undefined)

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
  ['GOMEMLIMIT', variables.gomemlimit > 0 ? formatNumber(variables.gomemlimit) : undefined],
  ['Memory', bytes(variables.mem)],
  ['Connections', formatNumber(variables.connections)],
  ['Subscriptions', formatNumber(variables.subscriptions)],
  ['Messages', `${formatNumber(variables.in_msgs)} in ${formatNumber(variables.out_msgs)} out`],
  ['Bytes', `${bytes(variables.in_bytes)} in ${bytes(variables.out_bytes)} out`],
  ['Slow Consumers', formatNumber(variables.slow_consumers)],
]

function jetstreamRows({config, stats, limits}: Variables['jetstream']): Row[] {
  const orUnlimited = (value: Integer, show: (value: Integer) => string = formatNumber) =>
    Number(value) > 0 ? show(value) : 'unlimited'
  return [
    ['Domain', config.domain],
    ['API Support Level', formatNumber(stats.api.level)],
    ['Storage Directory', config.store_dir],
    ['Active Accounts', formatNumber(stats.accounts)],
    ['Memory In Use', bytes(stats.memory)],
    ['File In Use', bytes(stats.storage)],
    ['API Requests', formatNumber(stats.api.total)],
    ['API Errors', formatNumber(stats.api.errors)],
    ['Always sync writes to disk', config.sync_always],
    ['Write sync Frequency', goDuration(Number(config.sync_interval) / 1e6)],
    ['Maximum Memory Storage', bytes(config.max_memory)],
    ['Maximum File Storage', bytes(config.max_storage)],
    ['Cluster Message Compression', config.compress_ok],
    ['Maximum HA Assets', orUnlimited(limits.max_ha_assets)],
    ['Maximum Ack Pending', orUnlimited(limits.max_ack_pending)],
    ['Maximum Request Batch', orUnlimited(limits.max_request_batch)],
    ['Maximum Duplicate Window', orUnlimited(limits.max_duplicate_window, nanoDuration)],
    ['Maximum Messages Per Batch', formatNumber(limits.max_batch_size)],
    ['Maximum Batch Timeout', nanoDuration(limits.max_batch_timeout)],
    ['Maximum Open Batches Per Stream', formatNumber(limits.max_batch_inflight_per_stream)],
    ['Maximum Open Batches Per Server', formatNumber(limits.max_batch_inflight_total)],
    ['Strict API Parsing', config.strict],
  ]
}
