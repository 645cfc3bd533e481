import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'

type Flags = {[name: string]: unknown}

/** A flag that has no effect. The Go client ignores such flags. */
export type Redundancy = {
  flag: string
  /** When it has no effect: `with --raw`. */
  when: string
  /** The error without NATS_COMPAT=go. */
  refusal: string
  /** The hint of that error. */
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

/** A rule of a command about flags that can have no effect. It has `beside`, `needs` or both. */
export type RedundantFlags = {
  flags: readonly string[]
  /** They have no effect if one of these flags is given. */
  beside?: readonly string[]
  /** They have no effect without one of the flags `anyOf`. Messages call these `what`. */
  needs?: {what: string; anyOf: string[]}
  /** The hint of the error. */
  why: string
  /** Values that count as if their flag were not given: defaults, which scripts may pass. */
  defaults?: Flags
}

/** The `needs` of a rule, for a single flag. */
export const needFlag = (name: string) => ({what: `--${name}`, anyOf: [name]})

function findRedundancy(
  flag: string,
  {beside, needs, why, defaults = {}}: RedundantFlags,
  flags: Flags,
): Redundancy | undefined {
  const isGiven = (name: string) => ![undefined, false, defaults[name]].includes(flags[name])
  if (!isGiven(flag)) return undefined

  const overridingFlag = beside?.find(isGiven)
  const hasEffect = (beside && !overridingFlag) || needs?.anyOf.some(isGiven)
  if (hasEffect) return undefined

  if (needs) {
    return {flag, why, when: `without ${needs.what}`, refusal: `--${flag} needs ${needs.what}`}
  }
  return {
    flag,
    why,
    when: `with --${overridingFlag}`,
    refusal: `--${overridingFlag} and --${flag} contradict each other`,
  }
}

/** Finds each flag that has no effect. A flag that is removed meanwhile counts as not given. */
export function* findRedundancies(rules: readonly RedundantFlags[], flags: Flags) {
  for (const rule of rules) {
    for (const flag of rule.flags) {
      const redundancy = findRedundancy(flag, rule, flags)
      if (redundancy) yield redundancy
    }
  }
}
