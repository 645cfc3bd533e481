/** Whether a command needs a user of the system account. */
export type Scope = 'user' | 'system'

/** An entry also applies to the commands below it, unless they have their own. */
const SCOPES = new Map<string, Scope>([
  ['audit gather', 'system'],
  ['auth account push', 'system'],
  ['auth account query', 'system'],
  ['server', 'system'],
  ['server check', 'user'],
  ['server check meta', 'system'],
  ['server check server', 'system'],
  ['server exec', 'user'],
  ['server generate', 'user'],
  ['server install', 'user'],
  ['server mappings', 'user'],
  ['server passwd', 'user'],
  ['server run', 'user'],
  ['top', 'system'],
])

/** @param name of a command, as it is typed: `server check meta` */
export function findScope(name: string): Scope {
  if (name === '') return 'user'
  return SCOPES.get(name) ?? findScope(name.split(' ').slice(0, -1).join(' '))
}
