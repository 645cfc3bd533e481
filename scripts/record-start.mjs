// Runs short commands with an executable that records the functions they call.
// `scripts/executable.mjs` places these functions together.
//
//   nats server exec --jetstream -- node scripts/record-start.mjs RECORDER FOLDER
import {execFileSync} from 'node:child_process'
import {mkdirSync} from 'node:fs'
import {dirname, join} from 'node:path'

const COMMANDS = [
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
  `pub greetings hello -s localhost:${new URL(process.env.NATS_URL).port}`,
]

const [recorder, folder] = process.argv.slice(2)
mkdirSync(folder)
const home = dirname(recorder)
const env = {...process.env, HOME: home, USERPROFILE: home, XDG_CONFIG_HOME: '', XDG_CACHE_HOME: ''}
for (const [index, command] of COMMANDS.entries()) {
  execFileSync(recorder, command.split(' '), {
    env: {...env, BUN_AOT_ORDER_OUT: join(folder, `${index}.order`)},
    stdio: ['ignore', 'ignore', 'inherit'],
  })
}
