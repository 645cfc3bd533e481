type Guide = {
  /** The path from docs/. */
  page: string
  summary: string
  /** The command or topic whose help points to the guide. */
  about?: string
}

/** Pages of docs/ that `nats help NAME` shows, too. No name is that of a command. */
export const guides: {[name: string]: Guide} = {
  'quick-start': {
    page: 'guides/quick-start.md',
    summary: 'Try the main commands on a temporary server',
  },
  connecting: {
    page: 'guides/connecting.md',
    summary: 'Contexts, logins, secrets, proxies and reconnects',
    about: 'context',
  },
  cookbook: {page: 'guides/cookbook.md', summary: 'Recipes for common tasks'},
  scripts: {page: 'guides/scripts.md', summary: 'Expect messages, and run a program for each'},
  troubleshooting: {page: 'guides/troubleshooting.md', summary: 'Find the cause of a problem'},
  bodies: {page: 'guides/bodies.md', summary: 'Decode and encode bodies, with and without schemas'},
  protobuf: {page: 'reference/protobuf.md', summary: 'Protobuf schemas and their JSON'},
  avro: {page: 'reference/avro.md', summary: 'Avro schemas and their JSON'},
  safety: {
    page: 'guides/safety.md',
    summary: 'Read-only contexts, and changes that delete messages',
  },
  output: {page: 'reference/output.md', summary: 'JSON, exit codes, and what stays the same'},
  expressions: {
    page: 'reference/expressions.md',
    summary: 'Filters of --expression, and templates',
  },
  checks: {page: 'guides/checks.md', summary: 'Monitoring checks and their thresholds'},
  'apply-files': {page: 'guides/apply.md', summary: 'Files for apply, diff and export'},
  'work-queues': {
    page: 'guides/work-queues.md',
    summary: 'Process jobs, and find out why they are redelivered',
  },
  'poison-messages': {
    page: 'guides/dead-letters.md',
    summary: 'Keep and replay dead letters',
    about: 'dead-letters',
  },
  backups: {
    page: 'guides/backups.md',
    summary: 'Back up, inspect, edit and restore',
    about: 'backup',
  },
  browsing: {page: 'guides/browse.md', summary: 'The keys and views of browse', about: 'browse'},
  'shell-guide': {
    page: 'guides/shell.md',
    summary: 'Type or script commands in shell',
    about: 'shell',
  },
  benchmarking: {page: 'guides/bench.md', summary: 'Run and compare benchmarks', about: 'bench'},
  'bench-method': {page: 'reference/bench-method.md', summary: 'How benchmarks measure'},
  'bench-plans': {page: 'reference/bench-plans.md', summary: 'Files for several benchmarks'},
  servers: {page: 'guides/servers.md', summary: 'Operate servers and clusters', about: 'server'},
  accounts: {page: 'guides/auth.md', summary: 'Accounts, users and auth callout', about: 'auth'},
  permissions: {page: 'guides/permissions.md', summary: 'The subjects to grant for common roles'},
  migrating: {page: 'guides/migrating.md', summary: 'Move from the Go client'},
  compatibility: {
    page: 'reference/compatibility.md',
    summary: 'Differences from the Go client, by command',
  },
  limits: {page: 'reference/limits.md', summary: 'Maximum sizes and known limits'},
  performance: {page: 'reference/benchmarks.md', summary: 'The speed of this program'},
  measurements: {page: '../benchmarks/README.md', summary: 'All figures on speed and memory'},
  installing: {page: 'guides/install.md', summary: 'Install, update and remove this program'},
  changelog: {page: '../CHANGELOG.md', summary: 'What each version has changed'},
}
