import {resolve} from 'node:path'
import {formatAddress, type Server} from '#core/wire/server.ts'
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
  const {server, token} = settings
  const savedServers = parseSaved(context.url)
  const usedAddresses = server.value.map(formatAddress)
  const isElsewhere = usedAddresses.some((one) => !savedServers.map(formatAddress).includes(one))
  if (server.source.from === 'environment' && context.url !== '' && isElsewhere) {
    return describe('NATS_URL', usedAddresses.join(', '))
  }

  const {key, pair} = chooseLoginMethod(settings)
  const userInUrl = overridesUrl(settings, pair) ? undefined : server.value[0]?.user
  const usedLogin =
    key?.setting ?? (userInUrl ? {...server, value: userInUrl} : (pair?.user ?? token))
  const {creds, nsc, nkey, user_jwt: jwt, user} = context
  const savedLogins = [creds, nsc, nkey, jwt, user || savedServers[0]?.user, context.token]
    .filter(Boolean)
    .map(String)
  if (usedLogin?.source.from !== 'environment' || savedLogins.length === 0) return undefined
  // Plugins get the text that a reference to a user or token stands for.
  const isSame = savedLogins.some((one) =>
    key
      ? resolve(filePath(one)) === resolve(filePath(usedLogin.value))
      : one === usedLogin.value || isReference(one),
  )
  return isSame ? undefined : describe(usedLogin.source.name, 'another login')
}

/** An invalid URL is no error here, because it is not used. */
function parseSaved(url: string): Server[] {
  try {
    return parseServers(url, 'context')
  } catch {
    return []
  }
}
