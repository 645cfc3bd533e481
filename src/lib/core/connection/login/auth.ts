import {parsePlainJson} from '#core/base/json.ts'
import type {Server} from '#core/wire/server.ts'
import {describeSource, rankSources, type Setting, type Settings} from '../settings/settings.ts'
import {findSystemLogin} from './exec-login.ts'

const LABELS = {creds: 'credentials file', nsc: 'credentials of nsc', nkey: 'nkey', jwt: 'JWT'}
const KEY_KINDS = ['creds', 'nsc', 'nkey', 'jwt'] as const

export type Login = {
  user?: string
  password?: string
  token?: string
  /** Signs the nonce of the server. */
  key?: {kind: keyof typeof LABELS; setting: Setting}
  /** The JWT of the last attempt to log in. */
  jwt?: string
  /** The sent credentials as text, without secrets: `user "app" (NATS_USER)`. */
  sent: string[]
  /** The credentials that are not sent, and why. */
  unused: string[]
}

/** The claims of a user that restrict its logins. `exp` and `nbf` are in seconds since 1970. */
export type LoginClaims = {
  exp?: number
  nbf?: number
  nats?: {src?: unknown; times?: unknown; allowed_connection_types?: unknown}
}

export const readClaims = (jwt: string): LoginClaims =>
  parsePlainJson(Buffer.from(jwt.split('.')[1]!, 'base64url').toString()) ?? {}

type UserAndPassword = {user: Setting; password: Setting}

/**
 * Chooses the credentials for a server. Of two that exclude each other, a flag wins over a variable,
 * and both over the context. If they come from the same place, it is as in the Go client:
 *
 * - a login in the URL > a token, and user and password (but not those of a context);
 * - creds > nkey > JWT and seed; user and password > nkey.
 *
 * A token is sent in addition to user and password or a key, and so is a login in the URL. User and
 * password are sent with a JWT from the same place, which an auth callout needs as its sentinel.
 */
export function chooseLogin(settings: Settings, server: Server): Login {
  // A server of `server exec` needs no login, and would refuse all but that of its system account.
  const system = findSystemLogin(server)
  if (system) {
    const isSystem = [server.password, settings.password?.value].includes(system.password)
    return isSystem
      ? {...system, sent: ['user "sys" (nats server exec)'], unused: []}
      : {sent: [], unused: []}
  }

  const {pair, key, unused} = chooseLoginMethod(settings)
  const login: Login = {key, sent: [], unused}

  if (server.user !== undefined && !overridesUrl(settings, pair)) {
    addFromUrl(login, settings, server, pair)
  } else {
    addFromSettings(login, settings, server, pair)
  }

  if (key) login.sent.push(`${LABELS[key.kind]} (${describeSource(key.setting, key.kind)})`)
  return login
}

type Key = NonNullable<Login['key']>

/** Chooses between user and password and the keys, which does not depend on the server. */
export function chooseLoginMethod(settings: Settings): {
  pair?: UserAndPassword
  key?: Key
  unused: string[]
} {
  const {user, password, seed} = settings
  const pair = user && password ? {user, password} : undefined
  const rank = ({kind, setting}: Key) => rankSources(setting, kind === 'jwt' ? seed : undefined)
  const describe = ({kind, setting}: Key) => describeSource(setting, kind)

  const keys = KEY_KINDS.flatMap((kind) => (settings[kind] ? {kind, setting: settings[kind]} : []))
  const [key, ...others] = keys.toSorted((a, b) => rank(a) - rank(b))
  if (!key) return {pair, unused: []}

  const pairRank = rankSources(pair?.user, pair?.password)
  const isTogether = pairRank === rank(key) && key.kind !== 'nkey'
  if (pair && pairRank <= rank(key) && !isTogether) {
    return {pair, unused: keys.map((one) => `${describe(one)}: user and password take precedence`)}
  }

  const losers = others.map(describe)
  if (pair && !isTogether) losers.unshift(describeSource(pair.user, 'user'))
  const unused = losers.map((loser) => `${loser}: ${describe(key)} takes precedence`)
  return {key, pair: isTogether ? pair : undefined, unused}
}

function addFromUrl(
  login: Login,
  settings: Settings,
  server: Server,
  pair?: UserAndPassword,
): void {
  const {token} = settings
  const from = describeSource(settings.server, 'server')
  if (server.password === undefined) {
    login.token = server.user
    login.sent.push(`token in the URL (${from})`)
  } else {
    login.user = server.user
    login.password = server.password
    login.sent.push(`user "${server.user}" in the URL (${from})`)
  }

  if (pair) login.unused.push(`${describeSource(pair.user, 'user')}: the URL takes precedence`)
  if (token) login.unused.push(`${describeSource(token, 'token')}: the URL takes precedence`)
}

function addFromSettings(
  login: Login,
  settings: Settings,
  server: Server,
  pair?: UserAndPassword,
): void {
  const {user, password, token} = settings
  if (pair) {
    login.user = pair.user.value
    login.password = pair.password.value
    const sources = new Set([
      describeSource(pair.user, 'user'),
      describeSource(pair.password, 'password'),
    ])
    login.sent.push(`user "${login.user}" (${[...sources].join(', ')})`)
  }

  if (token) {
    login.token = token.value
    const why = token.source.name.toLowerCase().endsWith('user')
      ? ', a user without a password'
      : ''
    login.sent.push(`token (${describeSource(token, 'token')}${why})`)
  }

  const preferred = pair?.user ?? token
  if (preferred && server.user !== undefined) {
    login.unused.push(`the user in the URL: ${describeSource(preferred, 'user')} takes precedence`)
  }

  if (password && !user) {
    login.unused.push(`${describeSource(password, 'password')}: no user is given`)
  }

  if (user && !password) {
    login.unused.push(`${describeSource(user, 'user')}: no password is given`)
  }
}

/** Whether other credentials are used instead of those in the URL. */
export function overridesUrl({server, token}: Settings, pair?: UserAndPassword): boolean {
  const rank = rankSources(pair?.user, pair?.password, token)
  const urlRank = rankSources(server)
  return rank < urlRank || (rank === urlRank && pair?.user.source.from === 'context')
}
