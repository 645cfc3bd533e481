import {encodeAccount, encodeOperator, encodeUser, fmtCreds} from '@nats-io/jwt'
import {createAccount, createOperator, createUser, type KeyPair} from '@nats-io/nkeys'

const UNLIMITED = {
  subs: -1,
  data: -1,
  payload: -1,
  imports: -1,
  exports: -1,
  wildcards: true,
  conn: -1,
  leaf: -1,
}
const WITH_JETSTREAM = {...UNLIMITED, mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1}

/**
 * Creates an operator
 * (https://docs.nats.io/running-a-nats-service/configuration/securing_nats/auth_intro/jwt) with the
 * account APP and the system account. Returns a part of the server configuration, and the
 * credentials and seeds by file name.
 */
export async function operatorMode(name: string) {
  const operator = createOperator()
  const app = createAccount()
  const sys = createAccount()
  const signed = {signer: operator}

  const jwts = {
    operator: await encodeOperator(name, operator, {system_account: sys.getPublicKey()}),
    app: await encodeAccount('APP', app, {limits: WITH_JETSTREAM}, signed),
    sys: await encodeAccount('SYS', sys, {limits: UNLIMITED}, signed),
  }

  const config = `operator: ${jwts.operator}
system_account: ${sys.getPublicKey()}

resolver: MEMORY
resolver_preload {
  # APP
  ${app.getPublicKey()}: ${jwts.app}
  # SYS
  ${sys.getPublicKey()}: ${jwts.sys}
}
`

  return {
    config,
    creds: {'app.creds': await credentials('app', app), 'sys.creds': await credentials('sys', sys)},
    seeds: {
      'operator.nk': formatSeed(operator),
      'app.nk': formatSeed(app),
      'sys.nk': formatSeed(sys),
    },
  }
}

async function credentials(name: string, account: KeyPair): Promise<string> {
  const user = createUser()
  return Buffer.from(fmtCreds(await encodeUser(name, user, account), user)).toString()
}

const formatSeed = (pair: KeyPair): string => `${Buffer.from(pair.getSeed()).toString()}\n`
