// The settings can have several credentials: a login in the URL, a token, a "pair" of user and
// password, and "keys" (creds, nsc, nkey, or JWT and seed). Of two that exclude each other, the
// lower rank wins: a flag over a variable, and both over the context. With equal ranks, as in the
// Go client:
//
// - The URL wins over a token and a pair, except that the pair of a context wins over its URL.
// - Among keys, the first in `KEY_KINDS` wins. A pair wins over an nkey.
// - A pair is sent together with any other key: for an auth callout, that JWT leads to the callout,
//   which checks the password.
//
// A token does not exclude a pair or a key, and a login in the URL does not exclude a key.
import {parsePlainJson} from '#core/base/json.ts'
import {shellLine} from '#core/base/text.ts'
import {formatUrl, type Server} from '#core/wire/server.ts'
import {describeSource, rankSources, type Setting, type Settings} from '../settings/settings.ts'
import {findExecLogin} from './exec-login.ts'

const LABELS = {creds: 'credentials file', nsc: 'credentials of nsc', nkey: 'nkey', jwt: 'JWT'}
const KEY_KINDS = ['creds', 'nsc', 'nkey', 'jwt'] as const

export type Login = {
  user?: string
  password?: string
  token?: string
  /** Signs the nonce of the server. */
  key?: {kind: keyof typeof LABELS; setting: Setting}
  /** The JWT of the last attempt to log in. `openLogin` adds it, after it has read the key. */
  jwt?: string
  /** Whether that attempt had more bytes than a server accepts by default, unless it is new. */
  isLong?: boolean
  /** The sent credentials as text, without secrets: `user "app" (NATS_USER)`. */
  sent: string[]
  /** The credentials that are not sent, and why. */
  unused: string[]
}

/** The claims of a user that restrict its logins. `exp` and `nbf` are in seconds since 1970. */
export type LoginClaims = {
  exp?: number
  nbf?: number
  nats?: {
    bearer_token?: unknown
    src?: unknown
    times?: unknown
    allowed_connection_types?: unknown
  }
}

export const readClaims = (jwt: string): LoginClaims =>
  parsePlainJson(Buffer.from(jwt.split('.')[1]!, 'base64url').toString()) ?? {}

type UserAndPassword = {user: Setting; password: Setting}

export function chooseLogin(settings: Settings, server: Server): Login {
  // A server of `server exec` needs no login, and would refuse all but that of its system account.
  // So all other credentials are dropped, and are not even listed as unused.
  const execLogin = findExecLogin(server)
  if (execLogin) {
    const hasExecPassword = [server.password, settings.password?.value].includes(execLogin.password)
    return hasExecPassword
      ? {...execLogin, sent: ['user "sys" (nats server exec)'], unused: []}
      : {sent: [], unused: []}
  }

  const {pair, key, unused} = chooseLoginMethod(settings)
  const login: Login = {key, sent: [], unused}
  if (settings.withheldLogin) {
    unused.push(
      `the login of context "${settings.context}": it is for other hosts (to send it, use ${flagsToSendLogin(settings)})`,
    )
  }

  if (server.user !== undefined && !overridesUrl(settings, pair)) {
    addFromUrl(login, settings, server, pair)
  } else {
    addFromSettings(login, settings, server, pair)
  }

  if (key) login.sent.push(`${LABELS[key.kind]} (${describeSource(key.setting, key.kind)})`)
  return login
}

/** The flags with which the selected context sends its login to the servers in use. */
export const flagsToSendLogin = ({context = '', server}: Settings): string =>
  shellLine`--context ${context} --server ${server.value.map(formatUrl).join()}`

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

  // Without a pair, this is Infinity.
  const pairRank = rankSources(pair?.user, pair?.password)
  const sendsBoth = pairRank === rank(key) && key.kind !== 'nkey'
  const pairWins = pairRank <= rank(key) && !sendsBoth
  if (pair && pairWins) {
    return {pair, unused: keys.map((one) => `${describe(one)}: user and password take precedence`)}
  }

  const losers = others.map(describe)
  if (pair && !sendsBoth) losers.unshift(describeSource(pair.user, 'user'))
  const unused = losers.map((loser) => `${loser}: ${describe(key)} takes precedence`)
  return {key, pair: sendsBoth ? pair : undefined, unused}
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
    // `resolveSettings` turns --user or NATS_USER without a password into a token with that source.
    const wasLoneUser = token.source.name.toLowerCase().endsWith('user')
    const why = wasLoneUser ? ', a user without a password' : ''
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

/** Whether a pair or a token is used instead of a login in the URL. */
export function overridesUrl({server, token}: Settings, pair?: UserAndPassword): boolean {
  const rank = rankSources(pair?.user, pair?.password, token)
  const urlRank = rankSources(server)
  const isPairOfContext = pair?.user.source.from === 'context'
  return rank < urlRank || (rank === urlRank && isPairOfContext)
}
