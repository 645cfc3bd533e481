import {ifSuccessful} from '#core/base/if-successful.ts'
import {parseServers} from './settings/servers.ts'
import {
  describeSource,
  type NamedContext,
  type Setting,
  type Settings,
} from './settings/settings.ts'

/** Does what needs files or programs: it adds the servers of nsc, and withholds a login. */
export async function completeSettings(
  settings: Settings,
  context?: NamedContext,
): Promise<Settings> {
  const hasOwnServer = ['flag', 'environment'].includes(settings.server.source.from)
  if (!context?.isOnlySelected || !hasOwnServer) return withServersOfNsc(settings)

  const {withholdLogin} = await import('./login/withhold.ts')
  return withholdLogin(settings, context, await readUrlOfContext(settings, context))
}

/**
 * The servers that the context of the settings lists, or else those of its operator in nsc. If nsc
 * fails, there are none: a command that needs its credentials reports that.
 */
export async function readUrlOfContext({nsc}: Settings, {context}: NamedContext): Promise<string> {
  if (context.url || !nsc) return String(context.url ?? '')
  return ifSuccessful(readUrlOfOperator(nsc), '')
}

async function readUrlOfOperator(nsc: Setting): Promise<string> {
  const {serversOfNsc} = await import('./credential-stores/programs.ts')
  return serversOfNsc(describeSource(nsc, 'nsc'), nsc)
}

/** Adds the servers that nsc knows, if the context uses nsc and nothing names a server. */
async function withServersOfNsc(settings: Settings): Promise<Settings> {
  const {nsc, server} = settings
  if (!nsc || server.source.from !== 'default') return settings

  const value = parseServers(await readUrlOfOperator(nsc), describeSource(nsc, 'nsc'))
  return value.length > 0
    ? {...settings, server: {value, source: {...nsc.source, key: 'nsc'}}}
    : settings
}
