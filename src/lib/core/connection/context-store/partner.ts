import {formatAddress} from '../../wire/server.ts'
import {resolveSettings, type Settings} from '../settings.ts'
import {contextNames, findContext} from './store.ts'

// `server run --context NAME` and `auth init NAME` save two contexts for the same servers: NAME,
// and NAME-sys with a user of the system account.

const SUFFIX = '-sys'

/** The context NAME-sys, if NAME is in use. */
export const findSystemContext = (settings: Settings): string | undefined =>
  findPartner(settings, `${settings.context}${SUFFIX}`)

/** The settings of NAME-sys, unless a login is given for this command. */
export function resolveSystemContext(settings: Settings): Settings | undefined {
  const name = hasOwnLogin(settings) ? undefined : findSystemContext(settings)
  if (name === undefined) return undefined
  return {...resolveSettings({}, {}, findContext(name)), timeout: settings.timeout}
}

/** The context NAME, if NAME-sys is in use. */
export const findAccountContext = (settings: Settings): string | undefined =>
  settings.context?.endsWith(SUFFIX)
    ? findPartner(settings, settings.context.slice(0, -SUFFIX.length))
    : undefined

/** Undefined if there is no such context, or if it is for other servers than those in use. */
function findPartner({context, server}: Settings, name: string): string | undefined {
  const isOfContext = ['context', 'default'].includes(server.source.from)
  if (context === undefined || !isOfContext || !contextNames().includes(name)) return undefined
  const partner = resolveSettings({}, {}, findContext(name))
  return formatAddresses(partner) === formatAddresses({server}) ? name : undefined
}

const formatAddresses = ({server}: Pick<Settings, 'server'>): string =>
  server.value.map(formatAddress).sort().join(' ')

const LOGINS = ['user', 'password', 'token', 'creds', 'nkey', 'jwt', 'seed', 'tlscert'] as const

/** Whether a flag or variable replaces the login of the context. */
export const hasOwnLogin = (settings: Settings): boolean =>
  LOGINS.some((name) => ['flag', 'environment'].includes(settings[name]?.source.from ?? ''))
