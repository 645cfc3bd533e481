import {resolve} from 'node:path'
import {formatAddress, type Server} from '#core/wire/server.ts'
import type {Context} from './context-store/context.ts'
import type {SavedContext} from './context-store/store.ts'
import {chooseLoginMethod, overridesUrl} from './login/auth.ts'
import {filePath} from './login/location.ts'
import {isReference} from './login/secrets.ts'
import {parseServers} from './settings/servers.ts'
import type {Settings} from './settings/settings.ts'

/** A warning if variables name other servers or another login than the context. */
export function describeOverruled(settings: Settings, {name, context}: SavedContext) {
  const describe = (variable: string, used: string) =>
    `${variable} takes precedence over context "${name}": using ${used}; unset it to use the context`
  const {server} = settings
  const savedServers = parseSaved(context.url)
  const usedAddresses = server.value.map(formatAddress)
  const isElsewhere = usedAddresses.some((one) => !savedServers.map(formatAddress).includes(one))
  if (server.source.from === 'environment' && context.url !== '' && isElsewhere) {
    return describe('NATS_URL', usedAddresses.join(', '))
  }

  const variable = findVariableOfOtherLogin(settings, context, savedServers)
  return variable && describe(variable, 'another login')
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
    key
      ? resolve(filePath(one)) === resolve(filePath(usedLogin.value))
      : one === usedLogin.value || isReference(one),
  )
  return isSame ? undefined : usedLogin.source.name
}

/** An invalid URL is no error here, because it is not used. */
function parseSaved(url: string): Server[] {
  try {
    return parseServers(url, 'context')
  } catch {
    return []
  }
}
