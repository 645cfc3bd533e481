import type {Interfaces} from '@oclif/core'
import {flagWord} from '../base/flag-words.ts'

const withDashes = (name: string) =>
  name.startsWith('-') ? name : `${name.length === 1 ? '-' : '--'}${name}`

/**
 * The warnings for `deprecated` and `deprecateAliases`. oclif's own would also warn of a default,
 * and miss `--alias=value`.
 *
 * @param given the names of the flags on the command line
 */
export function describeDeprecated(
  flags: Interfaces.FlagInput,
  given: Set<string>,
  argv: string[],
): string[] {
  return [...given].flatMap((name) => {
    const {deprecated, deprecateAliases, aliases = [], charAliases = []} = flags[name] ?? {}
    if (deprecated) return [describe(name, deprecated === true ? {} : deprecated)]
    if (!deprecateAliases) return []

    return [...aliases, ...charAliases]
      .filter((alias) => argv.some((word) => flagWord(word).written === withDashes(alias)))
      .map((alias) => describe(alias, {to: name}))
  })
}

function describe(name: string, {message, to, version}: Interfaces.Deprecation): string {
  const removal = version ? ` and will be removed in ${version}` : ''
  const replacement = to ? `: use ${withDashes(to)}` : ''
  return message ?? `${withDashes(name)} is deprecated${removal}${replacement}`
}
