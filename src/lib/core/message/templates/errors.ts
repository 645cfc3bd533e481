import {UsageError} from '#core/base/errors.ts'
import {builtins, type Vocabulary} from './functions.ts'

export type TemplateOptions = {
  /** Gets the text that is written in the template, including formats, while it is compiled. */
  onWritten?(text: string): void
  /** Gets each action that uses the request, while the template is compiled. */
  onRequestAction?(action: string): void
  /** Gets all text that is not written in the template, while it is rendered. */
  onInsert?(text: string): void
  /** For `nats reply`, whose templates can also use the request: {{Request}}, {{0}}, {{1}}, … */
  inReply?: boolean
  /** For `--format`: replaces the functions for messages that are sent, such as ID. */
  vocabulary?: Vocabulary
}

/** A template that is valid in Go, with a part of the language that is missing here. */
export class UnsupportedTemplateError extends UsageError {}

/**
 * Creates an error whose hint lists the functions that the template can use.
 *
 * @param textName where the template is: `body`, `subject`, `header X` or `--format`
 */
export function createTemplateError(
  problem: string,
  textName: string,
  {inReply, vocabulary}: TemplateOptions,
  ErrorClass = UsageError,
): UsageError {
  const common = 'printf FORMAT ARGUMENTS, if, else, end, eq, ne, lt, le, gt, ge, and, or, not'
  if (vocabulary) {
    // An entry that is a function takes a name in quotes, as in {{Header "NAME"}}.
    const names = Object.entries(vocabulary).map(([name, entry]) =>
      typeof entry === 'function' ? `${name} "NAME"` : name,
    )
    return new ErrorClass(`${textName}: ${problem}`, `known: ${names.join(', ')}, ${common}`)
  }

  const names = [...Object.keys(builtins), 'Random MIN MAX', common].join(', ')
  const hint = inReply
    ? `write {{"{{"}} for literal braces; available functions: ${names}, Request, 0, 1, …`
    : `use --no-templates to send the text unchanged; available functions: ${names}`
  return new ErrorClass(`${textName} template: ${problem}`, hint)
}
