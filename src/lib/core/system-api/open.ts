import type {Connections} from '#core/connection/connections.ts'
import {refuseContradictions} from '#core/flags/usage.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {AskedAs, ServerSource, Servers} from './servers.ts'

/**
 * All servers of the system, through a connection to the system account; or the servers in an
 * archive, or those at some monitoring ports.
 */
export async function openServers(
  {archive, monitor}: ServerSource,
  account: AskedAs,
  connections: Connections,
  reporter: Reporter,
): Promise<Servers> {
  refuseContradictions({archive, monitor}, {archive: ['monitor']})
  if (monitor) {
    const {MonitoredServers} = await import('./monitoring/servers.ts')
    return MonitoredServers.open(monitor, await connections.settings(), reporter)
  }

  if (archive !== undefined) {
    const {Archive} = await import('./archive.ts')
    return Archive.open(archive)
  }

  const {timeout} = await connections.settings()
  if (account !== 'own' && (await connections.hasSecondLogin())) {
    if (account === 'system') await connections.connectSystem()
    const {OwnFirstServers} = await import('./own-first.ts')
    return new OwnFirstServers(connections, timeout)
  }

  const nc = await (account === 'own' ? connections.connect() : connections.connectSystem())
  const {LiveServers} = await import('./live.ts')
  return LiveServers.forCommand(nc, timeout)
}
