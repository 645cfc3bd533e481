// People copy values from JSON and from `consumer info` into flags. These functions translate or
// refuse such values before the flag parses them. Each gets the token of its flag, in which
// `written` is the name as the user typed it. It returns `keep`, `drop`, or other tokens instead.
import {UsageError} from '#core/base/errors.ts'
import {times} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {parseBytes, toRfc3339} from '#core/base/units.ts'
import type {FlagFacts} from '#core/flags/facts.ts'
import {normalizeSpelling} from '#core/flags/printed-values.ts'
import type {Token} from '#core/flags/tokens.ts'

type Translate = FlagFacts['translate']

export const refuseDelays: Translate = ({value}) => {
  if (!/^\[?\d/.test(value)) return 'keep'
  throw new UsageError(
    '--backoff takes linear or none, not delays',
    'use --backoff linear with --backoff-min, --backoff-max and --backoff-steps, or list the delays as "backoff" in a --config file',
  )
}

/** `consumer info` prints bytes, and the flag takes bits. */
export const translateRate: Translate = (token) => {
  const [, size] = /^(.*) \/ second$/.exec(token.value) ?? []
  const bytes = size === undefined ? undefined : parseBytes(size)
  return bytes === undefined ? 'keep' : [{...token, value: String(times(8, bytes))}]
}

const START_ALIASES = [
  {
    policy: 'by_start_sequence',
    flag: '--opt-start-seq',
    wanted: 'a sequence; give a whole number from 1 up',
    isValid: (text: string) => /^[1-9]\d*$/.test(text),
  },
  {
    policy: 'by_start_time',
    flag: '--opt-start-time',
    wanted: 'a time, such as 2026-01-02T03:04:05Z',
    isValid: (text: string) => !/^\d+$/.test(text) && toRfc3339(text) !== undefined,
  },
]

/** Ignores case, dashes and underscores, so that `--opt_start_seq` is `--opt-start-seq`. */
const isWrittenAs = (token: Token, flag: string): boolean =>
  token.kind === 'option' && normalizeSpelling(token.written) === normalizeSpelling(flag)

/**
 * --deliver-policy, --opt-start-seq and --opt-start-time are all aliases of --deliver, which
 * derives the policy from a sequence or a time. So beside a sequence or a time, the token with the
 * matching policy is dropped.
 */
export const translateStart: Translate = (token, allTokens) => {
  const {written, value} = token
  for (const {policy, flag, wanted, isValid} of START_ALIASES) {
    if (isWrittenAs(token, flag)) {
      if (!isValid(value)) throw new UsageError(`${written}: ${quote(value)} is not ${wanted}`)
    } else if (allTokens.some((other) => isWrittenAs(other, flag))) {
      // Another token gives the sequence or time, so this one may only name the matching policy.
      if (normalizeSpelling(value) === normalizeSpelling(policy)) return 'drop'
      throw new UsageError(`${written} and ${flag} contradict each other`, 'give one of them')
    }
  }
  return 'keep'
}
