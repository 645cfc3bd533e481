import type {Server} from '../wire/server.ts'
import {readExecSession} from './context-store/exec.ts'
import type {Settings} from './settings.ts'

const LOOPBACK = ['127.0.0.1', 'localhost']

/**
 * The only login that a server of `server exec` knows: that of its system account. Undefined for
 * other servers.
 */
export function findSystemLogin({
  host,
  port,
}: Server): {user: string; password: string} | undefined {
  const {system} = readExecSession() ?? {}
  if (!system?.ports.includes(port) || !LOOPBACK.includes(host)) return undefined
  return {user: 'sys', password: system.password}
}

/**
 * Changes the login to that of the system account. Returns undefined unless all servers are of
 * `server exec`.
 */
export function withSystemLogin(settings: Settings): Settings | undefined {
  const {value: servers, source} = settings.server
  if (!servers.every(findSystemLogin)) return undefined
  return {
    ...settings,
    server: {source, value: servers.map((server) => ({...server, ...findSystemLogin(server)}))},
  }
}
