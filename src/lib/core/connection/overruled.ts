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
  const saved = parseSaved(context.url)
  const used = server.value.map(formatAddress)
  const isElsewhere = used.some((one) => !saved.map(formatAddress).includes(one))
  if (server.source.from === 'environment' && context.url !== '' && isElsewhere) {
    return describe('NATS_URL', used.join(', '))
  }

  const {key, pair} = chooseLoginMethod(settings)
  const inUrl = overridesUrl(settings, pair) ? undefined : server.value[0]?.user
  const login = key?.setting ?? (inUrl ? {...server, value: inUrl} : (pair?.user ?? token))
  const {creds, nsc, nkey, user_jwt: jwt, user} = context
  const logins = [creds, nsc, nkey, jwt, user || saved[0]?.user, context.token]
    .filter(Boolean)
    .map(String)
  if (login?.source.from !== 'environment' || logins.length === 0) return undefined
  // Plugins get the text that a reference to a user or token stands for.
  const isSame = logins.some((one) =>
    key
      ? resolve(filePath(one)) === resolve(filePath(login.value))
      : one === login.value || isReference(one),
  )
  return isSame ? undefined : describe(login.source.name, 'another login')
}

/** An invalid URL is no error here, because it is not used. */
function parseSaved(url: string): Server[] {
  try {
    return parseServers(url, 'context')
  } catch {
    return []
  }
}
