import {parseServers} from './settings/servers.ts'
import {describeSource, type NamedContext, type Settings} from './settings/settings.ts'

/** Does what needs files or programs: it adds the servers of nsc, and withholds a login. */
export async function completeSettings(
  settings: Settings,
  context?: NamedContext,
): Promise<Settings> {
  const hasOwnServer = ['flag', 'environment'].includes(settings.server.source.from)
  if (!context?.isOnlySelected || !hasOwnServer) return withServersOfNsc(settings)

  const {withholdLogin} = await import('./login/withhold.ts')
  return withholdLogin(settings, context)
}

/** Adds the servers that nsc knows, if the context uses nsc and nothing names a server. */
async function withServersOfNsc(settings: Settings): Promise<Settings> {
  const {nsc, server} = settings
  if (!nsc || server.source.from !== 'default') return settings

  const {serversOfNsc} = await import('./credential-stores/programs.ts')
  const where = describeSource(nsc, 'nsc')
  const value = parseServers(await serversOfNsc(where, nsc), where)
  return value.length > 0
    ? {...settings, server: {value, source: {...nsc.source, key: 'nsc'}}}
    : settings
}
