import type {Server} from '../wire/server.ts'
import {findSystemLogin} from './exec-login.ts'
import {describeSource, type Setting, type Settings} from './settings.ts'

const LABELS = {creds: 'credentials file', nsc: 'credentials of nsc', nkey: 'nkey', jwt: 'JWT'}

export type Login = {
  user?: string
  password?: string
  token?: string
  /** Signs the nonce of the server. */
  key?: {kind: keyof typeof LABELS; setting: Setting}
  /** The sent credentials as text, without secrets: `user "app" (NATS_USER)`. */
  sent: string[]
  /** The credentials that are not sent, and why. */
  unused: string[]
}

type UserAndPassword = {user: Setting; password: Setting}

/**
 * Chooses the credentials for a server, like the Go client:
 *
 * - user and password of a context > those in a URL > flags and variables (but a flag > the URL of
 *   a context);
 * - a token is sent in addition to user and password;
 * - user and password > creds > nkey > JWT and seed.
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

  const {user, password} = settings
  const pair = user && password ? {user, password} : undefined
  const login: Login = {sent: [], unused: []}

  if (server.user !== undefined && !overridesUrl(settings, pair)) {
    addFromUrl(login, settings, server, pair)
  } else {
    addFromSettings(login, settings, server, pair)
  }

  addKey(login, settings, pair)
  return login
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

  const preferred = user ?? token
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

function addKey(login: Login, settings: Settings, pair?: UserAndPassword): void {
  for (const kind of ['creds', 'nsc', 'nkey', 'jwt'] as const) {
    const setting = settings[kind]
    if (!setting) continue
    if (pair) {
      login.unused.push(`${describeSource(setting, kind)}: user and password take precedence`)
    } else if (login.key) {
      login.unused.push(
        `${describeSource(setting, kind)}: ${describeSource(login.key.setting, login.key.kind)} takes precedence`,
      )
    } else {
      login.key = {kind, setting}
      login.sent.push(`${LABELS[kind]} (${describeSource(setting, kind)})`)
    }
  }
}

/** Whether other credentials are used instead of those in the URL. */
function overridesUrl({server, user, token}: Settings, pair?: UserAndPassword): boolean {
  if (pair && user?.source.from === 'context') return true
  const explicit = pair ? user : token
  return (
    server.source.from === 'context' && explicit !== undefined && explicit.source.from !== 'context'
  )
}
