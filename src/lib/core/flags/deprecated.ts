import type {Interfaces} from '@oclif/core'
import {isFlagToken, type Token} from './tokens.ts'

const withDashes = (name: string) =>
  name.startsWith('-') ? name : `${name.length === 1 ? '-' : '--'}${name}`

/**
 * The warnings for `deprecated` and `deprecateAliases`. oclif's own would also warn of a default,
 * and miss `--alias=value`.
 */
export function describeDeprecated(flags: Interfaces.FlagInput, tokens: Token[]): string[] {
  const warnings = tokens.filter(isFlagToken).flatMap(({flag: {name}, written}) => {
    const {deprecated, deprecateAliases, aliases = [], charAliases = []} = flags[name] ?? {}
    if (deprecated) return describe(name, deprecated === true ? {} : deprecated)

    const isAlias = [...aliases, ...charAliases].map(withDashes).includes(written)
    return deprecateAliases && isAlias ? describe(written, {to: name}) : []
  })
  return [...new Set(warnings)]
}

function describe(name: string, {message, to, version}: Interfaces.Deprecation): string {
  const removal = version ? ` and will be removed in ${version}` : ''
  const replacement = to ? `: use ${withDashes(to)}` : ''
  return message ?? `${withDashes(name)} is deprecated${removal}${replacement}`
}
