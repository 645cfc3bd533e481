// Runs short commands with an executable that records the functions they call.
// `scripts/build/executable.mjs` places these functions together.
//
//   nats server exec --jetstream -- node scripts/build/record-start.mjs RECORDER FOLDER

import {execFileSync} from 'node:child_process'
import {mkdirSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {writeSecuredServer} from './secured-server.mjs'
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

if (writeSecuredServer(home)) {
  const bin = join(import.meta.dirname, '..', '..', 'bin', 'nats.js')
  const exec = ['server', 'exec', '--config', join(home, 'server.conf')]
  const login = ['--tlsca', join(home, 'cert.pem'), '--creds', join(home, 'user.creds')]
  const command = [recorder, 'pub', 'greetings', 'hello', '--no-context', ...login]
  execFileSync(process.execPath, [bin, ...exec, '--', ...command], {
    // The server may be in the cache of the user.
    env: {...process.env, BUN_AOT_ORDER_OUT: join(folder, 'tls.order')},
    stdio: ['ignore', 'ignore', 'inherit'],
  })
}
