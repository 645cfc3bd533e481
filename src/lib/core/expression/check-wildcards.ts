import {hasWildcard} from '#core/message/subject.ts'
import {type CheckContext, type Checked, fault, readConstant} from './check-context.ts'
import {formatTree} from './parse.ts'

/** Fields of messages, which never have wildcards, unlike the subjects of a configuration. */
const SUBJECT = /^(subject|reply)$/
const NAME = /^(stream|consumer|account|name|(config|info|state|server)\.(durable_|stream_)?name)$/

/**
 * Wildcards have no meaning in a comparison, so `!=` would select what was to be kept.
 *
 * @throws UsageError if a subject or a name is compared with a wildcard
 */
export function refuseWildcards(
  context: CheckContext,
  operator: string,
  field: Checked,
  constant: Checked,
): void {
  const text = readConstant(constant)
  if (typeof text !== 'string') return

  const path = formatTree(field.tree)
  const written = formatTree(constant.tree)
  const refuse = (form: string) =>
    fault(
      context,
      constant.tree,
      `${operator} does not support wildcards, as in ${written}`,
      `write ${form}`,
    )
  const not = operator === '!=' ? 'not ' : ''

  // In a regular expression, `.*` has its usual meaning.
  const isPattern = operator === 'matches' ? /(^|\.)>\$?$/.test(text) : hasWildcard(text)
  if (SUBJECT.test(path) && isPattern) throw refuse(`${not}subjectMatches(${path}, ${written})`)

  if (NAME.test(path) && operator !== 'matches' && text.includes('*')) {
    throw refuse(`${path} ${not}matches ${JSON.stringify(`^${text.replaceAll('*', '.*')}$`)}`)
  }
}
