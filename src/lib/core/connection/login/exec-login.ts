import type {Server} from '#core/wire/server.ts'
import {readExecSession} from '../context-store/exec.ts'

export const LOOPBACK = ['127.0.0.1', 'localhost']

/**
 * The only login that a server of `server exec` knows: that of its system account. Undefined for
 * other servers.
 */
export function findExecLogin({host, port}: Server): {user: string; password: string} | undefined {
  const {system} = readExecSession() ?? {}
  if (!system?.ports.includes(port) || !LOOPBACK.includes(host)) return undefined
  return {user: 'sys', password: system.password}
}
