import type {Reporter} from '#core/output/reporter.ts'
import type {Token} from './tokens.ts'

/** The values that mean "not given" to the Go client, but reset a setting here. */
const NOT_GIVEN = [
  'sample=-1',
  'wait=-1s',
  'max-bytes=0',
  'max-consumers=-1',
  'max-deliver=0',
  'max-msg-size=0',
  'max-msgs=0',
  'max-msgs-per-subject=0',
  'max-pending=-1',
  'max-pull-batch=0',
  'max-pull-bytes=0',
]

/** For NATS_COMPAT=go: removes the flags whose value must leave an existing setting unchanged. */
export function dropGoDefaults(
  tokens: Token[],
  flags: {[name: string]: unknown},
  reporter: Reporter,
): void {
  const options = tokens.filter((token) => token.kind === 'option')
  const lastValues = new Map(options.map(({flag, value}) => [flag.name, value]))

  for (const [name, value] of lastValues) {
    if (!NOT_GIVEN.includes(`${name}=${value}`)) continue
    delete flags[name]
    const reset = name.startsWith('max-') ? 'unlimited' : '0'
    reporter.inform(
      `--${name}=${value} is ignored, as in the Go client; --${name}=${reset} resets it`,
    )
  }
}
