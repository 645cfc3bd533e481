import {UsageError} from '#core/base/errors.ts'
import type {RunningProgram} from '#core/program.ts'
import {findCommand} from './find-command.ts'
import {listWrittenCommands, withoutProgram} from './syntax.ts'

/**
 * A word in the first release, where only spaces and `|` ended it. A pipe or redirection ends the
 * words.
 */
const WORD = /\s*(?![;&<]|\d?>>?\s*\S)((?:'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"|\\.|[^\s'"\\|]+)+)/gy

/** Arguments whose text is stored or sent, and can contain any character. */
const DATA = ['body', 'value', 'payload']

/**
 * Refuses a line that is a valid command both if `#`, `;`, `<` and `>` are part of its words, as in
 * the first release, and if they are not: `kv put CONFIG color #ff0000` would empty the key.
 *
 * @throws UsageError
 */
export function refuseAmbiguous(line: string, program: RunningProgram): void {
  if (/^\s*[!#]|\n/.test(line)) return

  const plain = withoutProgram([...line.matchAll(WORD)].map(([, word = '']) => word))
  const [first = []] = listWrittenCommands(line)
  const read = withoutProgram(first)
  const at = plain.findIndex((word, index) => word !== read[index])
  const word = plain[at]
  if (word === undefined) return

  const isComment = word === '#' && at < plain.length - 1
  const command = isComment ? undefined : findCommand(plain, program)
  if (!command?.fits) return

  // The errors do not quote the word, which may be a secret.
  if (word.startsWith('#')) {
    throw new UsageError(
      '# is ambiguous here: it can begin an argument or a comment',
      "write '#text' or # comment",
    )
  }

  const [, next] = /^(;|&&|.)/s.exec(word.slice(read[at]?.length ?? 0).replace(/^\d+/, '')) ?? []
  const isSeparator = next === ';' || next === '&&'
  if (isSeparator && !DATA.includes(command.args.get(at) ?? '')) return
  if (isSeparator) {
    throw new UsageError(
      `${next} is ambiguous here: it could be part of the ${command.args.get(at)} or a command separator`,
      `quote the text, or add a space before ${next}`,
    )
  }
  if (next === undefined || /\s/.test(read[at] ?? '')) {
    throw new UsageError(
      'a word contains an unusual space',
      'put the word in quotes, or type an ordinary space',
    )
  }

  throw new UsageError(
    `${next} is part of a word`,
    'quote the word, or add a space before the redirection',
  )
}
