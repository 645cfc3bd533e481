import {execFileSync} from 'node:child_process'
import {appendFileSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {credsAuthenticator} from '@nats-io/transport-node'
import {BIN, env, folder} from './lab.mjs'

const run = (program, args) => execFileSync(program, args, {env, cwd: folder, stdio: 'pipe'})
const nats = (line) => run(process.execPath, [BIN, ...line.split(' ')])

function issue(name, ...more) {
  const line = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`
  run('openssl', [line, ...more].join(' ').split(' '))
}

/**
 * Creates certificates, an operator and a user, which all further commands use. It needs openssl.
 *
 * @returns the configuration file for the server, and the options for nats.js
 */
export function prepareTls() {
  issue('ca')
  issue(
    'server',
    '-CA ca.pem -CAkey ca.key',
    '-addext basicConstraints=CA:FALSE',
    '-addext subjectAltName=DNS:localhost,IP:127.0.0.1',
  )

  // This keeps the operator out of the store of the user.
  env.XDG_DATA_HOME = join(folder, 'data')
  nats('auth init BENCH --output secured.conf')
  nats('auth user add bench APP --defaults --credential bench.creds')
  const config = join(folder, 'secured.conf')
  appendFileSync(config, 'host: 127.0.0.1\ntls {cert_file: server.pem, key_file: server.key}\n')

  env.NATS_CA = join(folder, 'ca.pem')
  env.NATS_CREDS = join(folder, 'bench.creds')
  const authenticator = credsAuthenticator(readFileSync(env.NATS_CREDS))
  return {config, options: {authenticator, tls: {caFile: env.NATS_CA}}}
}
