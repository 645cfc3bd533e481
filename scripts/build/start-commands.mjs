// @ts-check

/** The command lines whose start the executable is optimized for. */
export const START_COMMANDS = [
  '--version',
  'context ls',
  'pub greetings hello',
  'stream add ORDERS --subjects orders --defaults',
  'pub orders hello --jetstream',
  'request orders hello',
  'stream info ORDERS',
  'stream ls',
  'stream cat ORDERS',
  'sub orders --last --count 1',
  'consumer add ORDERS DISPATCH --pull --defaults',
  'consumer next ORDERS DISPATCH',
  'kv add CONFIG',
  'kv put CONFIG theme dark',
  'kv get CONFIG theme',
  'kv ls CONFIG',
]

const ALIASES = new Map([
  ['publish', 'pub'],
  ['subscribe', 'sub'],
])

/** @param {string} name of a command's module, such as `commands/kv/get` */
export function isStartCommand(name) {
  const command = name.split('/').slice(1).join(' ')
  return START_COMMANDS.some((line) => line.startsWith(ALIASES.get(command) ?? command))
}
