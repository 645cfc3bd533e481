import {UsageError} from '#core/base/errors.ts'
import {firstVersion, serverHas} from '#core/base/server-versions.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {describeSource, type Settings} from '#core/connection/settings/settings.ts'
import {type JetStreamApi, readDomain} from '#core/jetstream/api/api.ts'
import {findMetaGroup} from './meta.ts'
import {askOne, collectAnswers, type Servers} from './servers.ts'

/**
 * The JetStream domain that the settings name, if any.
 *
 * @throws UsageError for an API prefix without a domain: it does not show which servers it reaches
 */
export function readNamedDomain(settings: Settings): string | undefined {
  const prefix = settings['js-api-prefix']
  if (!prefix) return settings['js-domain']?.value

  const domain = readDomain(prefix.value)
  if (domain !== undefined) return domain
  throw new UsageError(
    `${describeSource(prefix, 'js-api-prefix')}: the system account can only use the JetStream API of its own cluster or of a domain`,
    'remove it, or name a domain with --js-domain',
  )
}

/** Only the servers of a domain. */
export const inDomain = (servers: Servers, domain: string): Servers => ({
  ask: (question, read) => servers.ask({...question, select: {...question.select, domain}}, read),
})

/**
 * The servers that handle the system account's requests to an API, so that a command reads the
 * state of the same cluster that it changes.
 *
 * @param named the result of `readNamedDomain`
 * @throws CliError if the domain has no server (3) or is too old (2), or if none is named and there
 *   are several meta leaders (8)
 */
export async function selectDomain(
  servers: Servers,
  api: JetStreamApi,
  named: string | undefined,
): Promise<Servers> {
  if (named !== undefined) {
    const selected = inDomain(servers, named)
    // Only the version is used, which every response has. This also fails for an unknown domain.
    const {server} = await askOne(selected, {kind: 'JSZ'})
    if (serverHas(server.ver, 'systemDomains')) return selected
    throw new UsageError(
      `a JetStream domain in the system account needs nats-server ${firstVersion('systemDomains')}; ${server.name} has version ${server.ver}`,
      'remove --js-domain, and connect to a server of the intended cluster',
    )
  }

  const {domain} = getServerInfo(api.connection) as {domain?: string}
  // Without a domain there is nothing to select by. Several meta leaders are then refused when the
  // command reads the meta group.
  if (!domain) return servers

  // This throws if there are several meta leaders. After the selection, only one would be seen.
  findMetaGroup((await collectAnswers(servers, {kind: 'JSZ'})).answers)
  return inDomain(servers, domain)
}
