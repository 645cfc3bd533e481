/** For topics that do not fit on one screen: the commands that -h describes, and `cheat` shows first. */
export const COMMON_COMMANDS: Record<string, string[]> = {
  stream: ['add', 'ls', 'info', 'edit', 'view', 'cat', 'get', 'report', 'purge', 'rm'],
  consumer: ['add', 'ls', 'info', 'edit', 'next', 'watch', 'report', 'pause', 'resume', 'rm'],
  kv: ['add', 'ls', 'info', 'put', 'get', 'create', 'update', 'del', 'history', 'watch'],
  server: ['run', 'exec', 'list', 'info', 'ping', 'doctor', 'report', 'check', 'watch'],
}
