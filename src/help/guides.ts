type Guide = {
  /** The path from docs/. */
  page: string
  summary: string
  /** The commands and topics whose help points to the guide. */
  about?: string[]
}

type Guides = {[name: string]: Guide}

/** The pages of `nats help NAME`, grouped as in docs/README.md. No name is that of a command. */
export const guideGroups: {[title: string]: Guides} = {
  Start: {
    installing: {page: 'guides/install.md', summary: 'Install, update and remove this program'},
    'quick-start': {
      page: 'guides/quick-start.md',
      summary: 'Try the main commands on a temporary server',
    },
    connecting: {
      page: 'guides/connecting.md',
      summary: 'Save servers and logins, and use TLS and proxies',
      about: ['context', 'account'],
    },
    migrating: {page: 'guides/migrating.md', summary: 'Move from the Go client'},
  },
  Everyday: {
    messaging: {
      page: 'guides/messaging.md',
      summary: 'Publish, subscribe, and send requests',
      about: ['publish', 'subscribe', 'request', 'reply', 'service'],
    },
    streams: {
      page: 'guides/streams.md',
      summary: 'Store, read, search and delete messages',
      about: ['stream'],
    },
    consumers: {
      page: 'guides/consumers.md',
      summary: 'Deliver stored messages, and read the backlog',
      about: ['consumer'],
    },
    'key-value': {
      page: 'guides/key-value.md',
      summary: 'Store, watch and lock keys',
      about: ['kv'],
    },
    objects: {
      page: 'guides/objects.md',
      summary: 'Upload, download and synchronize files',
      about: ['object'],
    },
    'work-queues': {
      page: 'guides/work-queues.md',
      summary: 'Process jobs, and find the cause of redeliveries',
    },
    'poison-messages': {
      page: 'guides/dead-letters.md',
      summary: 'Keep and replay dead letters',
      about: ['dead-letters'],
    },
    bodies: {page: 'guides/bodies.md', summary: 'Decode and encode binary bodies'},
    browsing: {
      page: 'guides/browse.md',
      summary: 'Explore streams and buckets in a terminal UI',
      about: ['browse'],
    },
    'shell-guide': {
      page: 'guides/shell.md',
      summary: 'Run many commands over one connection',
      about: ['shell'],
    },
    cookbook: {page: 'guides/cookbook.md', summary: 'Copy, replay, rename and other recipes'},
  },
  Automate: {
    scripts: {
      page: 'guides/scripts.md',
      summary: 'Use exit codes, JSON and temporary servers in CI',
    },
    'apply-files': {
      page: 'guides/apply.md',
      summary: 'Keep streams, consumers and buckets in Git',
      about: ['apply', 'diff', 'export'],
    },
    safety: {page: 'guides/safety.md', summary: 'Use read-only contexts and dry runs'},
  },
  Benchmark: {
    benchmarking: {
      page: 'guides/bench.md',
      summary: 'Run, read and compare benchmarks',
      about: ['bench'],
    },
    'bench-plans': {
      page: 'reference/bench-plans.md',
      summary: 'Describe several benchmarks in a file',
    },
    'bench-method': {
      page: 'reference/bench-method.md',
      summary: 'See what each benchmark counts and times',
    },
  },
  Operate: {
    troubleshooting: {page: 'guides/troubleshooting.md', summary: 'Find the cause of a problem'},
    servers: {
      page: 'guides/servers.md',
      summary: 'Inspect, change and replace servers',
      about: ['server', 'audit'],
    },
    checks: {
      page: 'guides/checks.md',
      summary: 'Monitor with Nagios or Prometheus',
      about: ['server:check'],
    },
    backups: {
      page: 'guides/backups.md',
      summary: 'Back up, inspect, edit and restore streams',
      about: ['backup'],
    },
    accounts: {
      page: 'guides/auth.md',
      summary: 'Manage accounts, users and roles',
      about: ['auth', 'jwt'],
    },
    'auth-callout': {
      page: 'guides/callout.md',
      summary: 'Let a service decide about logins',
      about: ['auth:callout'],
    },
    permissions: {
      page: 'guides/permissions.md',
      summary: 'Grant the subjects that an application needs',
    },
  },
  Reference: {
    output: {page: 'reference/output.md', summary: 'JSON, exit codes, and what stays the same'},
    environment: {page: 'reference/environment.md', summary: 'All environment variables and files'},
    compatibility: {
      page: 'reference/compatibility.md',
      summary: 'Differences from the Go client, by command',
    },
    limits: {page: 'reference/limits.md', summary: 'Maximum sizes and known limits'},
    'server-faults': {
      page: 'reference/server-faults.md',
      summary: 'Faults of nats-server, and how to avoid them',
    },
    exceptions: {
      page: 'reference/jetstream.md',
      summary: 'Exceptions for streams, consumers and buckets',
    },
    findings: {
      page: 'reference/findings.md',
      summary: 'When lint, doctor and checks report a problem',
    },
    'apply-rules': {
      page: 'reference/apply-rules.md',
      summary: 'Values, variables and formats of apply',
    },
    connections: {
      page: 'reference/connections.md',
      summary: 'Certificates, reconnects, hosted accounts and domains',
    },
    'auth-rules': {
      page: 'reference/auth-rules.md',
      summary: 'Rules for pushes and keys, and moving from nsc',
    },
    deletions: {
      page: 'reference/deletions.md',
      summary: 'All changes that delete messages, and their prompts',
    },
    restores: {
      page: 'reference/restores.md',
      summary: 'Rules for backup folders, and for restores',
    },
    expressions: {
      page: 'reference/expressions.md',
      summary: 'Filters of --expression, and templates',
    },
    protobuf: {page: 'reference/protobuf.md', summary: 'Protobuf schemas and their JSON'},
    avro: {page: 'reference/avro.md', summary: 'Avro schemas and their JSON'},
    performance: {
      page: 'reference/benchmarks.md',
      summary: 'Speed and memory compared with the Go client',
    },
    measurements: {
      page: '../benchmarks/README.md',
      summary: 'Scripts that measure speed and memory',
    },
    changelog: {page: '../CHANGELOG.md', summary: 'What each version has changed'},
  },
}

export const guides: Guides = Object.assign({}, ...Object.values(guideGroups))

/** The name of the guide to a command or topic. */
export const findGuide = (id: string): string | undefined =>
  Object.keys(guides).find((name) => guides[name]!.about?.includes(id))
