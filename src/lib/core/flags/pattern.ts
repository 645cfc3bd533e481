import {UsageError} from '#core/base/errors.ts'

/** Options at the beginning of a Go expression, such as `(?i)`. JavaScript passes them separately. */
const SETTINGS = /^\(\?([ims]+)\)/

/**
 * Parses a regular expression, which may begin with options as in `(?i)error`. Returns undefined
 * without a text.
 *
 * @param where the flag or argument, for errors
 * @param flags flags of RegExp
 * @throws UsageError also for syntax of Go that JavaScript would read as something else
 */
export function readPattern(where: string, text: string, flags?: string): RegExp
export function readPattern(where: string, text: string | undefined): RegExp | undefined
export function readPattern(
  where: string,
  text: string | undefined,
  flags = '',
): RegExp | undefined {
  if (text === undefined) return undefined
  refuseGoSyntax(where, text)
  const [, settings = ''] = SETTINGS.exec(text) ?? []
  try {
    return new RegExp(text.replace(SETTINGS, ''), [...new Set(flags + settings)].join(''))
  } catch {
    throw new UsageError(`${where}: ${JSON.stringify(text)} is not a regular expression`)
  }
}

const LIST_CHARACTERS = 'list the characters instead, as in [A-Za-z]'

/** The escapes of Go that are letters in JavaScript, and what to write instead. */
const GO_ESCAPES = new Map([
  ['\\A', 'write ^ instead'],
  ['\\z', 'write $ instead'],
  ['\\Q', 'put a backslash before each special character instead'],
  ['\\p', LIST_CHARACTERS],
  ['\\P', LIST_CHARACTERS],
  ['\\x{', 'write \\u and four digits instead, as in \\u00e9'],
])

const POSIX_CLASSES = new Map([
  ['alnum', '0-9A-Za-z'],
  ['alpha', 'A-Za-z'],
  ['ascii', '\\x00-\\x7f'],
  ['blank', '\\t\\x20'],
  ['cntrl', '\\x00-\\x1f\\x7f'],
  ['digit', '0-9'],
  ['graph', '!-~'],
  ['lower', 'a-z'],
  ['print', '\\x20-~'],
  ['punct', '!-/:-@[-`{-~'],
  ['space', '\\t-\\r\\x20'],
  ['upper', 'A-Z'],
  ['word', '\\w'],
  ['xdigit', '0-9A-Fa-f'],
])

/** An escape, the name of a POSIX class with its brackets, or a bracket. */
const TOKEN = /\\x\{|\\.|\[:(\^?)([a-z]+):\]|[[\]]/gs

function refuseGoSyntax(where: string, text: string): void {
  let isInClass = false
  for (const [token, negation, name = ''] of text.matchAll(TOKEN)) {
    const range = isInClass ? POSIX_CLASSES.get(name) : undefined
    const replacement = negation ? `a separate class, [^${range}],` : range
    const hint = range ? `write ${replacement} instead` : GO_ESCAPES.get(token)
    if (hint) {
      const message = `${where}: ${token} is Go syntax, but regular expressions use JavaScript syntax`
      throw new UsageError(message, hint)
    }
    if (token[0] !== '\\') isInClass = token === '['
  }
}
