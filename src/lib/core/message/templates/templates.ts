import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {HeaderList} from '../headers.ts'
import {ActionParser} from './action.ts'
import {Blocks, type Part, renderParts} from './blocks.ts'
import {createTemplateError, type TemplateOptions, UnsupportedTemplateError} from './errors.ts'
import {type Expression, evaluateInserted, getWritten, type TemplateValues} from './functions.ts'

export type Template = {
  /** Whether the text can differ between messages. */
  readonly dynamic: boolean
  render(values: TemplateValues): string
}

/** Text without templates. */
export const literal = (text: string): Template => ({dynamic: false, render: () => text})

/**
 * Compiles a template. It supports this part of Go's templates (https://pkg.go.dev/text/template):
 * the functions of the Go client (`{{Count}}`, `{{.Count}}`), `printf`, strings, whole numbers,
 * pipelines, parentheses, `if`, `else`, comparisons, comments, and dashes that trim white space.
 * With `inReply`, there are also Request and the tokens of its subject: `{{0}}`, `{{1}}`.
 * `vocabulary` replaces the functions of the Go client.
 *
 * @param what names the text in an error: `body`, `subject`, `header X`
 * @throws UsageError for anything else
 */
export function compileTemplate(
  text: string,
  what: string,
  options: TemplateOptions = {},
): Template {
  const blocks = new Blocks((problem) => createTemplateError(problem, what, options))
  const addText = (part: string, trimsStart: boolean, trimsEnd: boolean) => {
    const rest = trimsStart ? part.replace(/^[ \t\r\n]+/, '') : part
    const trimmed = trimsEnd ? rest.replace(/[ \t\r\n]+$/, '') : rest
    if (trimmed !== '') blocks.add(trimmed)
    options.onWritten?.(trimmed)
  }

  let previous = {end: 0, trimsAfter: false}
  for (let start = text.indexOf('{{'); start >= 0; start = text.indexOf('{{', previous.end)) {
    const action = new ActionParser(text, start, what, options).read()
    const {keyword, expression} = action
    addText(text.slice(previous.end, start), previous.trimsAfter, action.trimsBefore)
    if (action.usesRequest) options.onRequestAction?.(text.slice(start, action.end))
    if (keyword) {
      blocks.addKeyword(keyword, expression)
    } else if (expression) {
      blocks.add(toPart(expression, options))
    }
    previous = action
  }
  addText(text.slice(previous.end), previous.trimsAfter, false)

  const parts = blocks.finish()
  if (parts.every((part) => typeof part === 'string')) return literal(parts.join(''))
  return {dynamic: true, render: (values) => renderParts(parts, values)}
}

function toPart(expression: Expression, {onWritten, onInsert}: TemplateOptions): Part {
  onWritten?.(getWritten(expression))
  if (expression.constantValue !== undefined) return String(expression.constantValue)
  if (!onInsert) return expression
  return {
    kind: expression.kind,
    evaluate(values) {
      for (const text of evaluateInserted(expression, values)) onInsert(text)
      return expression.evaluate(values)
    },
  }
}

/**
 * Compiles the body of a message. With NATS_COMPAT=go, one that is no template is sent as it is.
 *
 * @throws UsageError
 */
export function compileBodyTemplate(
  reporter: Reporter,
  text: string,
  options: TemplateOptions = {},
): Template {
  try {
    return compileTemplate(text, 'body', options)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    // The Go client would render it, so its text is not what the script means to send.
    if (error instanceof UnsupportedTemplateError) throw error
    if (!followsGoClient()) {
      error.hint = [error.hint, 'NATS_COMPAT=go would send it unchanged'].filter(Boolean).join('; ')
      throw error
    }

    reporter.inform(`Could not parse ${error.message}; it is sent as it is`)
    return literal(text)
  }
}

/** Templates of header values. `render` returns undefined without headers. */
export type HeaderTemplates = {
  dynamic: boolean
  render(values: TemplateValues): HeaderList | undefined
}

export function compileHeaders(
  list: HeaderList,
  options: {templates: boolean; inReply?: boolean},
): HeaderTemplates {
  const compiled = list.map(([name, value]) => {
    return [
      name,
      options.templates ? compileTemplate(value, `header ${name}`, options) : literal(value),
    ] as const
  })

  const dynamic = compiled.some(([, template]) => template.dynamic)
  return {
    dynamic,
    render(values) {
      if (compiled.length === 0) return undefined
      // Line breaks, such as those of a request that is repeated in a header of its reply, must not
      // add headers.
      return compiled.map(([name, template]) => [
        name,
        template.render(values).replace(/\s*[\r\n]+\s*/g, ' '),
      ])
    },
  }
}
