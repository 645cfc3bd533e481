// Before version 0.1.0, the shell took `#`, `;`, `&`, `<` and `>` for ordinary characters of a
// word. Now they have the meaning that they have in bash, so an old script could silently do
// something else: `kv put CONFIG color #ff0000` would empty the key. This file splits a line by
// both the old and the current rules, and looks at the first word that differs.

import {UsageError} from '#core/base/errors.ts'
import type {RunningProgram} from '#core/program.ts'
import {findCommand} from './find-command.ts'
import {listWrittenCommands, withoutProgram} from './syntax.ts'

/**
 * A word by the old rules: quoted texts, escaped characters and other characters, up to white space
 * of any kind or `|`. Matching stops at `|`, and at a word that begins with `;`, `&`, `<` or a
 * redirection of output.
 */
const OLD_WORD = /\s*(?![;&<]|\d?>>?\s*\S)((?:'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"|\\.|[^\s'"\\|]+)+)/gy

/** Arguments whose text is stored or sent, and can contain any character. */
const DATA_ARGUMENTS = ['body', 'value', 'payload']

/**
 * Refuses a line whose words differ between the rules, if the old words are a valid command. It
 * accepts `# comment`, and a separator directly after a word that is not data: `kv ls CONFIG;`.
 *
 * @throws UsageError
 */
export function refuseAmbiguous(line: string, program: RunningProgram): void {
  if (/^\s*[!#]|\n/.test(line)) return

  const oldWords = withoutProgram([...line.matchAll(OLD_WORD)].map(([, word = '']) => word))
  const [firstCommand = []] = listWrittenCommands(line)
  const currentWords = withoutProgram(firstCommand)
  const at = oldWords.findIndex((word, index) => word !== currentWords[index])
  const oldWord = oldWords[at]
  if (oldWord === undefined) return

  const isComment = oldWord === '#' && at < oldWords.length - 1
  const command = isComment ? undefined : findCommand(oldWords, program)
  if (!command?.fits) return

  // The errors do not quote the word, which may be a secret.
  if (oldWord.startsWith('#')) {
    throw new UsageError(
      '# is ambiguous here: it can begin an argument or a comment',
      "write '#text' or # comment",
    )
  }

  const currentWord = currentWords[at] ?? ''
  const operator = findOperator(oldWord.slice(currentWord.length))
  const isSeparator = operator === ';' || operator === '&&'
  if (isSeparator && !DATA_ARGUMENTS.includes(command.args.get(at) ?? '')) return
  if (isSeparator) {
    throw new UsageError(
      `${operator} is ambiguous here: it could be part of the ${command.args.get(at)} or a command separator`,
      `quote the text, or add a space before ${operator}`,
    )
  }

  // A space such as U+00A0 ended the old word, but is part of the current one.
  if (operator === undefined || /\s/.test(currentWord)) {
    throw new UsageError(
      'a word contains an unusual space',
      'put the word in quotes, or type an ordinary space',
    )
  }

  throw new UsageError(
    `${operator} is part of a word`,
    'quote the word, or add a space before the redirection',
  )
}

/**
 * The separator or other character at which the current rules end a word.
 *
 * @param tail the part of the old word after the current one. Digits at its beginning are the file
 *   descriptor of a redirection: `10>5`.
 */
const findOperator = (tail: string): string | undefined =>
  /^(;|&&|.)/s.exec(tail.replace(/^\d+/, ''))?.[0]
