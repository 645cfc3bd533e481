import {goDuration} from '#core/output/human.ts'
import {requestUrl, type Server} from '#core/wire/server.ts'
import {type SavedContext, variablesToKeepContext} from './context-store/store.ts'
import {chooseLogin, chooseLoginMethod} from './login/auth.ts'
import {withSecretsForProgram} from './login/embed.ts'
import {type Settings, textSettings} from './settings/settings.ts'

type PlainTextSetting = Exclude<keyof typeof textSettings, 'server' | 'timeout'>

export type Variables = {[name: string]: string | undefined}

/**
 * The variables for a program that may run `nats` itself: `connectionVariables` with the secrets
 * that user, password and token refer to, and the variables that pass on the context.
 */
export async function exportSettings(settings: Settings, saved?: SavedContext): Promise<Variables> {
  const variables = connectionVariables(await withSecretsForProgram(settings))
  const overrides = findFlagsWithoutVariable(settings)
  if (Object.keys(overrides).length === 0) return {...variables, ...variablesToKeepContext(saved)}

  // If there is no saved context, the flags form a context that exists only in the variables.
  const {name = 'flags', path = '', context} = saved ?? {}
  const changed = {...saved, name, path, context: {...context, ...overrides}} as SavedContext
  return {...variables, ...variablesToKeepContext(changed)}
}

/** Flags such as --js-domain, as fields of a context, which is the only way to pass them on. */
function findFlagsWithoutVariable(settings: Settings): {[key: string]: unknown} {
  const fields: {[key: string]: unknown} = {}
  for (const [flag, declaration] of Object.entries(textSettings)) {
    const setting = settings[flag as PlainTextSetting]
    if ('env' in declaration || !('key' in declaration)) continue
    if (setting?.source.from === 'flag') fields[declaration.key] = setting.value
  }

  if (settings.tlsfirst.source.from === 'flag') fields.tls_first = settings.tlsfirst.value
  return fields
}

/**
 * One variable for each connection setting that has one, such as NATS_URL. Those that are undefined
 * must be removed from the environment.
 */
export function connectionVariables(settings: Settings): Variables {
  const variables: Variables = {}
  for (const [flag, declaration] of Object.entries(textSettings)) {
    // The values of `server` and `timeout` are not text. Their variables are replaced below.
    const value = settings[flag as PlainTextSetting]?.value
    if ('env' in declaration) variables[declaration.env] = value
  }

  // Pass on only the login that is used. As variables, the overruled ones would have the same
  // precedence. A user without a password would be read as a token. A password is removed with its
  // user, and a seed with its JWT. A password without a user and a seed without a JWT are kept.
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
