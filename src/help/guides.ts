/** Pages of docs/ that `nats help NAME` shows, too. No name is that of a command. */
export const guides: {[name: string]: {page: string; summary: string}} = {
  'quick-start': {page: 'quick-start.md', summary: 'Try the main commands on a temporary server'},
  cookbook: {page: 'cookbook.md', summary: 'Recipes for common tasks'},
  scripts: {page: 'scripts.md', summary: 'Expect messages, and run a program for each'},
  troubleshooting: {page: 'troubleshooting.md', summary: 'Find the cause of a problem'},
  bodies: {page: 'bodies.md', summary: 'Decode and encode bodies, with and without schemas'},
  safety: {page: 'safety.md', summary: 'Read-only contexts, and changes that delete messages'},
  output: {page: 'output.md', summary: 'JSON, exit codes, and what stays the same'},
  expressions: {page: 'expressions.md', summary: 'Filters of --expression, and templates'},
  checks: {page: 'checks.md', summary: 'Monitoring checks and their thresholds'},
  'apply-files': {page: 'apply.md', summary: 'Files for apply, diff and export'},
  'bench-plans': {page: 'bench-plans.md', summary: 'Files for several benchmarks'},
  servers: {page: 'servers.md', summary: 'Operate servers and clusters'},
  accounts: {page: 'auth.md', summary: 'Accounts, users and auth callout'},
  migrating: {page: 'migrating.md', summary: 'Move from the Go client'},
}
