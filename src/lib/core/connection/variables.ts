import {goDuration} from '#core/output/human.ts'
import {requestUrl, type Server} from '#core/wire/server.ts'
import {keepContext, type SavedContext} from './context-store/store.ts'
import {chooseLogin, chooseLoginMethod} from './login/auth.ts'
import {withSecrets} from './login/embed.ts'
import {type Settings, textSettings} from './settings/settings.ts'

export type Variables = {[name: string]: string | undefined}

/**
 * The variables with which a program, and each `nats` that it runs, uses the server and the context
 * of this command.
 */
export async function exportSettings(settings: Settings, saved?: SavedContext): Promise<Variables> {
  const variables = connectionVariables(await withSecrets(settings))
  const overrides = findFlagsWithoutVariable(settings)
  if (Object.keys(overrides).length === 0) return {...variables, ...keepContext(saved)}

  const {name = 'flags', path = '', context} = saved ?? {}
  const changed = {name, path, context: {...context, ...overrides}} as SavedContext
  return {...variables, ...keepContext(changed)}
}

/** Flags such as --js-domain, as fields of a context, which is the only way to pass them on. */
function findFlagsWithoutVariable(settings: Settings): {[key: string]: unknown} {
  const fields: {[key: string]: unknown} = {}
  for (const [flag, setting] of Object.entries(textSettings)) {
    const given = settings[flag as 'user']
    if ('env' in setting || !('key' in setting)) continue
    if (given?.source.from === 'flag') fields[setting.key] = given.value
  }

  if (settings.tlsfirst.source.from === 'flag') fields.tls_first = settings.tlsfirst.value
  return fields
}

/**
 * The variables with which another program connects to the same server. Undefined ones are removed from
 * the environment.
 */
export function connectionVariables(settings: Settings): Variables {
  const variables: Variables = {}
  for (const [flag, setting] of Object.entries(textSettings)) {
    const value = settings[flag as 'user']?.value
    if ('env' in setting) variables[setting.env] = value
  }

  // Pass on only the login that is used. As variables, the overruled ones would have the same
  // precedence. A user without a password would be read as a token.
  const {pair, key} = chooseLoginMethod(settings)
  if (!pair) variables.NATS_USER = undefined
  if (!pair && settings.user) variables.NATS_PASSWORD = undefined
  for (const kind of ['creds', 'nkey', 'jwt'] as const) {
    if (kind !== key?.kind) variables[textSettings[kind].env] = undefined
  }
  if (settings.jwt && key?.kind !== 'jwt') variables.NATS_SEED = undefined

  variables.NATS_URL = settings.server.value
    .map((server) => urlWithLogin(settings, server))
    .join(',')
  variables.NATS_TIMEOUT = goDuration(settings.timeout.value)
  variables.NATS_MINIMAL_REQUESTS = settings['minimal-requests']?.value.toString()
  return variables
}

/** A URL with its user, unless another one takes precedence. */
function urlWithLogin(settings: Settings, server: Server): string {
  const {user, password} = server
  const login = chooseLogin(settings, server)
  const isUsed =
    password === undefined
      ? login.token === user
      : login.user === user && login.password === password
  if (user === undefined || !isUsed) return requestUrl(server)

  const secret = password === undefined ? '' : `:${encodeURIComponent(password)}`
  return requestUrl(server).replace('://', () => `://${encodeURIComponent(user)}${secret}@`)
}
