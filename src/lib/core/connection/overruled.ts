// Variables take precedence over a context. One that was exported long ago can thus send a command
// to another server or account than the context that the user has in mind.

import {resolve} from 'node:path'
import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {formatAddress, isSameHost, type Server} from '#core/wire/server.ts'
import type {Context} from './context-store/context.ts'
import {readExecSession} from './context-store/exec.ts'
import {chooseLogin, chooseLoginMethod, overridesUrl} from './login/auth.ts'
import {filePath} from './login/location.ts'
import {isReference} from './login/secrets.ts'
import {parseUnusedServers} from './settings/servers.ts'
import {type Settings, textSettings} from './settings/settings.ts'

/** A variable that names other servers or another login than a context. */
export type Overruled = {
  variable: string
  /** The addresses in the variable, or `another login`. */
  used: string
}

/** What the context does not set cannot be overruled. */
export function findOverruled(settings: Settings, context: Context): Overruled | undefined {
  const {server} = settings
  const savedServers = parseUnusedServers(context.url)
  const isSaved = (one: Server) =>
    savedServers.some(({host, port}) => port === one.port && isSameHost(host, one.host))
  if (server.source.from === 'environment' && context.url !== '' && !server.value.every(isSaved)) {
    return {variable: 'NATS_URL', used: server.value.map(formatAddress).join(', ')}
  }

  const sendsLogin = () => chooseLogin(settings, server.value[0]!).sent.length > 0
  if (server.source.from === 'environment' && savedServers[0]?.user && !sendsLogin()) {
    return {variable: 'NATS_URL', used: 'the server without the login of the context'}
  }

  const variable =
    findVariableOfOtherLogin(settings, context, savedServers) ??
    findVariableOfOtherCertificate(settings, context)
  return variable ? {variable, used: 'another login'} : undefined
}

export const describeOverruled = ({variable, used}: Overruled, contextName: string): string =>
  `${variable} takes precedence over context "${contextName}": using ${used}; unset it to use the context`

/**
 * For a context that --context names. Inside `server exec` the variables win, because a test must
 * never be sent to the servers of a context.
 *
 * @throws UsageError, except there and with NATS_COMPAT=go
 */
export function refuseOverruled({variable, used}: Overruled, contextName: string): void {
  if (followsGoClient() || readExecSession()) return

  const [flag] = Object.entries(textSettings).find(
    ([, one]) => 'env' in one && one.env === variable,
  )!
  const variables = variable === 'NATS_USER' ? 'NATS_USER and NATS_PASSWORD' : variable
  throw new UsageError(
    `--context ${contextName} and ${variable} disagree: the variable names ${used}`,
    `to use the context, unset ${variables}; to use the variable, add --${flag} "$${variable}"`,
  )
}

/** The variable that the login comes from, if the context has only other logins. */
function findVariableOfOtherLogin(
  settings: Settings,
  context: Context,
  savedServers: Server[],
): string | undefined {
  const {server, token} = settings
  const {key, pair} = chooseLoginMethod(settings)
  const userInUrl = overridesUrl(settings, pair) ? undefined : server.value[0]?.user
  const userOrToken = userInUrl ? {source: server.source, value: userInUrl} : (pair?.user ?? token)
  // A login is known by the location of its key, or else by its user or token.
  const usedLogin = key?.setting ?? userOrToken

  const {creds, nsc, nkey, user_jwt: jwt, user} = context
  const savedLogins = [creds, nsc, nkey, jwt, user || savedServers[0]?.user, context.token]
    .filter(Boolean)
    .map(String)
  if (usedLogin?.source.from !== 'environment' || savedLogins.length === 0) return undefined

  // If the context has a reference such as env://NAME, a plugin gets its text in a variable. A
  // `nats` that the plugin runs must not warn about that, so a reference matches any text.
  const isSame = savedLogins.some((one) =>
    key ? isSameFile(one, usedLogin.value) : one === usedLogin.value || isReference(one),
  )
  return isSame ? undefined : usedLogin.source.name
}

/** A server can take the user from the client certificate. */
function findVariableOfOtherCertificate({tlscert}: Settings, {cert}: Context): string | undefined {
  if (tlscert?.source.from !== 'environment' || cert === '') return undefined
  return isSameFile(cert, tlscert.value) ? undefined : tlscert.source.name
}

const isSameFile = (one: string, other: string): boolean =>
  resolve(filePath(one)) === resolve(filePath(other))
