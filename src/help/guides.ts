/** Pages of docs/ that `nats help NAME` shows, too. No name is that of a command. */
export const guides: {[name: string]: {page: string; summary: string}} = {
  'quick-start': {
    page: 'guides/quick-start.md',
    summary: 'Try the main commands on a temporary server',
  },
  cookbook: {page: 'guides/cookbook.md', summary: 'Recipes for common tasks'},
  scripts: {page: 'guides/scripts.md', summary: 'Expect messages, and run a program for each'},
  troubleshooting: {page: 'guides/troubleshooting.md', summary: 'Find the cause of a problem'},
  bodies: {page: 'guides/bodies.md', summary: 'Decode and encode bodies, with and without schemas'},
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
  'bench-plans': {page: 'reference/bench-plans.md', summary: 'Files for several benchmarks'},
  servers: {page: 'guides/servers.md', summary: 'Operate servers and clusters'},
  accounts: {page: 'guides/auth.md', summary: 'Accounts, users and auth callout'},
  migrating: {page: 'guides/migrating.md', summary: 'Move from the Go client'},
}
