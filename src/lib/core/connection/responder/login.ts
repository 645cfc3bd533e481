// What a responder and a `nats` in its program both need to know about a login.
import {formatAddress, type Server} from '#core/wire/server.ts'
import {chooseLogin} from '../login/auth.ts'
import type {SettingSource, Settings} from '../settings/settings.ts'
import {LOGIN_SETTINGS, LOGIN_VARIABLES, listSettings} from '../settings/table.ts'

export const PROXIES = listSettings('proxy')
/** The settings that can contain a secret, besides the addresses of the servers. */
export const SECRET_SETTINGS = [...LOGIN_VARIABLES, ...PROXIES]

export const sendsLogin = (settings: Settings): boolean =>
  settings.server.value.some((server) => chooseLogin(settings, server).sent.length > 0)

export function listLoginSources(settings: Settings, names = LOGIN_SETTINGS): SettingSource[] {
  const {server} = settings
  const inUrl = server.value.some(({user}) => user !== undefined) ? server : undefined
  return [inUrl, ...names.map((name) => settings[name])].flatMap((one) => one?.source ?? [])
}

export const listAddresses = (servers: Server[]): string[] => servers.map(formatAddress)
