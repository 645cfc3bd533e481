import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'

type Flags = {[name: string]: unknown}

/** A flag that has no effect. The Go client ignores such flags. */
type Redundancy = {
  flag: string
  /** When it has no effect: `with --raw`. */
  when: string
  /** The error without NATS_COMPAT=go. */
  refusal: string
  why: string
}

/**
 * With NATS_COMPAT=go, removes a flag that has no effect, with a warning.
 *
 * @throws UsageError without that variable
 */
export function dropOrRefuse(
  flags: Flags,
  {flag, when, refusal, why}: Redundancy,
  reporter: Reporter,
): void {
  if (!followsGoClient()) {
    throw new UsageError(refusal, `${why}; NATS_COMPAT=go would ignore --${flag}`)
  }
  delete flags[flag]
  reporter.inform(`--${flag} is ignored ${when}, as in the Go client`)
}

/** Flags that have no effect beside any of some flags, or unless they have one that they need. */
export type RedundantFlags = {
  flags: readonly string[]
  beside?: readonly string[]
  needs?: {what: string; anyOf: string[]}
  why: string
  /** The default of the Go client, which scripts may pass although it has no effect. */
  except?: unknown
}

export const needFlag = (name: string) => ({what: `--${name}`, anyOf: [name]})

function findRedundancy(
  flag: string,
  {beside, needs, why, except}: RedundantFlags,
  flags: Flags,
): Redundancy | undefined {
  const isGiven = (name: string) => flags[name] !== undefined && flags[name] !== false
  const other = beside?.find(isGiven)
  if (flags[flag] === except) return undefined
  if (!isGiven(flag) || (beside && !other) || needs?.anyOf.some(isGiven)) return undefined

  if (needs) {
    return {flag, why, when: `without ${needs.what}`, refusal: `--${flag} needs ${needs.what}`}
  }
  return {
    flag,
    why,
    when: `with --${other}`,
    refusal: `--${other} and --${flag} contradict each other`,
  }
}

/** Calls `dropOrRefuse` for each flag of a command line that has no effect. */
export function dropRedundantFlags(
  rules: readonly RedundantFlags[],
  flags: Flags,
  reporter: Reporter,
): void {
  for (const rule of rules) {
    for (const flag of rule.flags) {
      const redundancy = findRedundancy(flag, rule, flags)
      if (redundancy) dropOrRefuse(flags, redundancy, reporter)
    }
  }
}
