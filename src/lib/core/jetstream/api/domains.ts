import {type JetStreamApi, readDomain} from './api.ts'
import type {StreamSource} from './streams.ts'

/** The domain of the server that the client is connected to. */
export const getOwnDomain = ({connection}: JetStreamApi): string | undefined =>
  (connection.info as {domain?: string} | undefined)?.domain

/** The domain to which the requests of an API go. */
export const getDomain = (api: JetStreamApi): string | undefined =>
  readDomain(api.prefix) ?? getOwnDomain(api)

/** `ORDERS in domain hub`; just the name if the API prefix is not that of a domain. */
export function withDomain(name: string, prefix = ''): string {
  const domain = readDomain(prefix)
  return domain ? `${name} in domain ${domain}` : name
}

/** Names the origin of a mirror or source. Other domains and accounts may use the same name. */
export function formatOrigin({name, external}: Pick<StreamSource, 'name' | 'external'>): string {
  const prefix = external?.api
  return prefix && !readDomain(prefix) ? `${name} (API ${prefix})` : withDomain(name, prefix)
}

/** Keys are written to another domain through its API: `$JS.hub.API.$KV.PRICES.tea`. */
export function resolveSubject(api: JetStreamApi, subject: string) {
  const [, prefix, stored = subject] = /^(\$JS\.[^.]+\.API)\.(\$KV\..+)$/.exec(subject) ?? []
  return {api: prefix ? api.with({prefix}) : api, subject: stored}
}

/** The hint for a domain that does not answer. */
export const suggestUnreachable = (domain: string): string =>
  `the domain ${domain} may be unreachable: check its servers and the leaf node connection`
