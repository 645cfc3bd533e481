import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {setLocalTimeCheck} from '#core/base/units.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {ParsedLine} from './parse-words.ts'
import type {RedundantFlags} from './redundant.ts'
import {type Contradictions, refuseContradictions} from './usage.ts'

/** The static declarations of a command. */
type FlagRules = {
  /** The declared flags, not their values. */
  flags?: {decode?: unknown}
  contradictions: readonly Contradictions<ParsedLine['flags']>[]
  redundantFlags: readonly RedundantFlags[]
  goClient: GoCompatibility
}

/**
 * Prints the warnings about a command line. With NATS_COMPAT=go, it removes the flags that have no
 * effect from `line.flags`.
 *
 * @throws UsageError for flags that exclude each other; without NATS_COMPAT=go, also for flags that
 *   have no effect
 */
export async function checkFlags(
  line: ParsedLine,
  command: FlagRules,
  reporter: Reporter,
): Promise<void> {
  const {flags, warnings} = line
  warnings.forEach(reporter.report)

  if (command.redundantFlags.some((rule) => rule.flags.some((name) => name in flags))) {
    const {dropOrRefuse, findRedundancies} = await import('./redundant.ts')
    for (const found of findRedundancies(command.redundantFlags, flags)) {
      dropOrRefuse(flags, found, reporter)
    }
  }
  if (followsGoClient()) {
    const {warnOfDifferences} = await import('./go-differences.ts')
    warnOfDifferences(command.goClient, line, reporter)
  }
  refuseContradictions(flags, ...command.contradictions)
  // Commands with --decode print messages. Their --format is a template, not the name of a format.
  if (flags.format === 'json' && command.flags?.decode) {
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
  // In `nats shell`, the check of the previous command would still be set.
  setLocalTimeCheck(undefined)
  const mayHaveDate = (word: string) => /\d{4}[-:]\d\d/.test(word)
  if (!isDeleting && !words.some(mayHaveDate)) return
  const {createZoneCheck} = await import('#core/os/time-zone.ts')
  setLocalTimeCheck(createZoneCheck(reporter))
}
