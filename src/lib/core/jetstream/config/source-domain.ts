import {UsageError} from '#core/base/errors.ts'
import {isObject, type Json, toJson} from '#core/base/json.ts'

/**
 * Replaces the `domain` of a mirror or source, which only client libraries know, with the API prefix
 * that the server needs.
 *
 * @throws UsageError if it is no name, or `external` has another prefix
 */
export function expandDomain(given: Json): Json {
  if (given.domain === undefined) return given
  const {domain, ...source} = given
  if (domain === null || domain === '') return source
  if (typeof domain !== 'string' || /[\s.*>]/.test(domain)) {
    throw new UsageError(`domain: ${toJson(domain)} must be a name without spaces, dots, * or >`)
  }

  const api = `$JS.${domain}.API`
  const external = isObject(source.external) ? source.external : {}
  if (external.api && external.api !== api) {
    throw new UsageError(`domain ${domain} contradicts external.api ${external.api}: give only one`)
  }
  return {...source, external: {...external, api}}
}

/** `expandDomain` for the mirror and the sources of a stream. */
export function expandDomains(config: Json): Json {
  const {mirror, sources} = config
  const expand = (source: unknown) => (isObject(source) ? expandDomain(source) : source)
  return {
    ...config,
    ...(isObject(mirror) && {mirror: expand(mirror)}),
    ...(Array.isArray(sources) && {sources: sources.map(expand)}),
  }
}
