// A server that gets a password, a token or the JWT of a bearer can log in with it elsewhere. So a
// context that is only selected sends these only to the hosts that it lists.

import {followsGoClient} from '#core/base/compat.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {isSameHost, type Server} from '#core/wire/server.ts'
import {readExecSession} from '../context-store/exec.ts'
import {parseUnusedServers} from '../settings/servers.ts'
import type {NamedContext, Setting, Settings} from '../settings/settings.ts'
import {listSettings} from '../settings/table.ts'

const SECRETS = listSettings('replayable')

/**
 * Removes the secrets of a selected context, unless it lists the hosts of all servers.
 *
 * @param url the servers of the context
 */
export async function withholdLogin(
  settings: Settings,
  saved: NamedContext,
  url: string,
): Promise<Settings> {
  if (isForServers(url, settings)) return settings

  const isOfContext = ({source}: Setting) =>
    source.from === 'context' || saved.passedIn?.includes(source.name)
  const rest = {...settings}
  for (const name of SECRETS) {
    const setting = settings[name]
    if (setting && isOfContext(setting) && (await isLoginByItself(name, settings))) {
      rest[name] = undefined
    }
  }
  if (SECRETS.every((name) => rest[name] === settings[name])) return settings

  if (!rest.password) rest.user = undefined
  if (settings.jwt && !rest.jwt) rest.seed = undefined

  const hasOwnLogin =
    ([...SECRETS, 'nkey'] as const).some((name) => rest[name] && !isOfContext(rest[name])) ||
    settings.server.value.every(({user}) => user !== undefined)
  return {...rest, withheldLogin: {hasOwnLogin}}
}

function isForServers(url: string, {server}: Settings): boolean {
  if (!url || followsGoClient()) return true
  if (server.source.name === 'NATS_URL' && readExecSession()) return true

  const listed = parseUnusedServers(url)
  return server.value.every(({host}: Server) => listed.some((one) => isSameHost(one.host, host)))
}

/** Other JWTs are accepted only with a signature, which is valid for one connection. */
async function isLoginByItself(name: (typeof SECRETS)[number], settings: Settings) {
  if (name === 'password' || name === 'token' || (name === 'jwt' && !settings.seed)) return true

  const {credentialClaims} = await import('./credentials.ts')
  // Connecting reports why the JWT cannot be read.
  const claims = await ifSuccessful(credentialClaims(settings[name]!, name))
  return claims?.nats?.bearer_token === true
}
