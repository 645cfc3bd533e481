import {UsageError} from '#core/base/errors.ts'
import {builtins, type Vocabulary} from './functions.ts'

export type TemplateOptions = {inReply?: boolean; words?: Vocabulary}

/** A template that is valid in Go, with a part of the language that is missing here. */
export class UnsupportedTemplateError extends UsageError {}

export function createTemplateError(
  problem: string,
  what: string,
  {inReply, words}: TemplateOptions,
  Class = UsageError,
): UsageError {
  const common = 'printf FORMAT ARGUMENTS, if, else, end, eq, ne, lt, le, gt, ge, and, or, not'
  if (words) {
    const names = Object.entries(words).map(([name, word]) =>
      typeof word === 'function' ? `${name} "NAME"` : name,
    )
    return new Class(`${what}: ${problem}`, `known: ${names.join(', ')}, ${common}`)
  }

  const names = [...Object.keys(builtins), 'Random MIN MAX', common].join(', ')
  const hint = inReply
    ? `write {{"{{"}} for literal braces; available functions: ${names}, Request, 0, 1, …`
    : `use --no-templates to send the text unchanged; available functions: ${names}`
  return new Class(`${what} template: ${problem}`, hint)
}
