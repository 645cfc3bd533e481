import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {setLocalTimeCheck} from '#core/base/units.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {ParsedLine} from './parse-words.ts'
import type {RedundantFlags} from './redundant.ts'
import {type Contradictions, refuseContradictions} from './usage.ts'

type FlagRules = {
  flags?: {decode?: unknown}
  contradictions: readonly Contradictions<ParsedLine['flags']>[]
  redundantFlags: readonly RedundantFlags[]
  goClient: GoCompatibility
}

/**
 * Prints the warnings about a command line, and drops the flags that have no effect.
 *
 * @throws UsageError for flags that exclude each other
 */
export async function checkFlags(
  line: ParsedLine,
  rules: FlagRules,
  reporter: Reporter,
): Promise<void> {
  const {flags, warnings} = line
  warnings.forEach(reporter.report)

  if (rules.redundantFlags.some((rule) => rule.flags.some((name) => name in flags))) {
    const {dropRedundantFlags} = await import('./redundant.ts')
    dropRedundantFlags(rules.redundantFlags, flags, reporter)
  }
  if (followsGoClient()) {
    const {warnOfDifferences} = await import('./go-differences.ts')
    warnOfDifferences(rules.goClient, line, reporter)
  }
  refuseContradictions(flags, ...rules.contradictions)
  if (flags.format === 'json' && rules.flags?.decode) {
    reporter.inform(
      '--format takes a template, so this prints the word "json"; did you mean --json?',
    )
  }
}

/**
 * Checks the time zone whenever a local time is parsed from now on. A command that deletes can also
 * read a time from a file or a prompt.
 */
export async function checkLocalTimes(
  words: string[],
  isDeleting: boolean,
  reporter: Reporter,
): Promise<void> {
  setLocalTimeCheck(undefined)
  if (!isDeleting && !words.some((word) => /\d{4}[-:]\d\d/.test(word))) return
  const {createZoneCheck} = await import('#core/os/time-zone.ts')
  setLocalTimeCheck(createZoneCheck(isDeleting, reporter))
}
