import {spawnSync} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {createUser} from '@nats-io/nkeys'

const CERTIFICATE =
  'req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1'

/**
 * Writes server.conf for a temporary server with TLS, and cert.pem and user.creds for its client.
 *
 * @param {string} folder
 * @returns {boolean} false without openssl
 */
export function writeSecuredServer(folder) {
  const args = `${CERTIFICATE} -keyout key.pem -out cert.pem`.split(' ')
  if (spawnSync('openssl', args, {cwd: folder}).status !== 0) return false

  // Without an operator, the server checks only the key, and ignores the JWT.
  const user = createUser()
  const part = Buffer.from('{"typ":"JWT"}').toString('base64url')
  const signature = Buffer.alloc(64).toString('base64url')
  const credentials = `${part}.${part}.${signature}\n${Buffer.from(user.getSeed())}\n`
  writeFileSync(join(folder, 'user.creds'), credentials, {mode: 0o600})

  const config = `host: 127.0.0.1
    tls {cert_file: "${folder}/cert.pem", key_file: "${folder}/key.pem", timeout: 60}
    authorization {users: [{nkey: ${user.getPublicKey()}}], timeout: 60}
  `
  writeFileSync(join(folder, 'server.conf'), config)
  return true
}
