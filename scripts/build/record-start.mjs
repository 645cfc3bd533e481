// Runs short commands with an executable that records the functions they call.
// `scripts/build/executable.mjs` places these functions together.
//
//   nats server exec --jetstream -- node scripts/build/record-start.mjs RECORDER FOLDER
import {execFileSync} from 'node:child_process'
import {mkdirSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {START_COMMANDS} from './start-commands.mjs'

const [recorder, folder] = process.argv.slice(2)
mkdirSync(folder)
const home = dirname(recorder)
const env = {...process.env, HOME: home, USERPROFILE: home, XDG_CONFIG_HOME: '', XDG_CACHE_HOME: ''}
const withHostName = `pub greetings hello -s localhost:${new URL(process.env.NATS_URL).port}`
for (const [index, command] of [...START_COMMANDS, withHostName].entries()) {
  execFileSync(recorder, command.split(' '), {
    env: {...env, BUN_AOT_ORDER_OUT: join(folder, `${index}.order`)},
    stdio: ['ignore', 'ignore', 'inherit'],
  })
}
