import {createAccount, createOperator, createUser, type KeyPair} from '@nats-io/nkeys'
import {UNLIMITED as UNLIMITED_ACCOUNT} from '#topics/auth/account/limits.ts'
import {UNLIMITED_USER} from '#topics/auth/callout/response.ts'
import {credentials} from '#topics/auth/files.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {getSeed} from '#topics/auth/jwt/nkeys.ts'

const {disallow_bearer: _, ...UNLIMITED} = UNLIMITED_ACCOUNT
const WITH_JETSTREAM = {...UNLIMITED, mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1}

/**
 * Creates an operator
 * (https://docs.nats.io/running-a-nats-service/configuration/securing_nats/auth_intro/jwt) with the
 * account APP and the system account. Returns a part of the server configuration, and the
 * credentials and seeds by file name.
 */
export function operatorMode(name: string) {
  const operator = createOperator()
  const app = createAccount()
  const sys = createAccount()

  const jwts = {
    operator: signJwt(
      {...identify(name, operator), nats: {type: 'operator', system_account: sys.getPublicKey()}},
      operator,
    ),
    app: signJwt(
      {...identify('APP', app), nats: {type: 'account', limits: WITH_JETSTREAM}},
      operator,
    ),
    sys: signJwt({...identify('SYS', sys), nats: {type: 'account', limits: UNLIMITED}}, operator),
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
    creds: {'app.creds': createCredentials('app', app), 'sys.creds': createCredentials('sys', sys)},
    seeds: {
      'operator.nk': formatSeed(operator),
      'app.nk': formatSeed(app),
      'sys.nk': formatSeed(sys),
    },
  }
}

/** The claims that say whose JWT it is. `signJwt` fills in the issuer. */
const identify = (name: string, key: KeyPair) => ({name, iss: '', sub: key.getPublicKey()})

function createCredentials(name: string, account: KeyPair): string {
  const user = createUser()
  const jwt = signJwt({...identify(name, user), nats: {type: 'user', ...UNLIMITED_USER}}, account)
  return credentials(jwt, user)
}

const formatSeed = (pair: KeyPair): string => `${getSeed(pair)}\n`
