import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {HeaderList} from './headers.ts'
import {Blocks, type Keyword, renderParts} from './template-blocks.ts'
import {CONDITIONS} from './template-conditions.ts'
import {
  type Builtin,
  builtins,
  compileFormat,
  randomText,
  replyBuiltins,
  subjectToken,
  type TemplateValue,
  type TemplateValues,
  type ValueKind,
  type Vocabulary,
} from './template-functions.ts'

export type Template = {
  /** Whether the text can differ between messages. */
  readonly dynamic: boolean
  render(values: TemplateValues): string
}

type TemplateOptions = {inReply?: boolean; words?: Vocabulary}

/** Text without templates. */
export const literal = (text: string): Template => ({dynamic: false, render: () => text})

/**
 * Compiles a template. It supports this part of Go's templates (https://pkg.go.dev/text/template):
 * the functions of the Go client (`{{Count}}`, `{{.Count}}`), `printf`, strings, whole numbers,
 * pipelines, parentheses, `if`, `else`, comparisons, comments, and dashes that trim white space.
 * With `inReply`, there are also Request and the tokens of its subject: `{{0}}`, `{{1}}`. `words`
 * replaces the functions of the Go client.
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
  let rest = 0
  let trim = false

  const copy = (end: number, trimEnd: boolean) => {
    let part = text.slice(rest, end)
    if (trim) part = part.replace(/^[ \t\r\n]+/, '')
    if (trimEnd) part = part.replace(/[ \t\r\n]+$/, '')
    if (part !== '') blocks.add(part)
  }

  for (let open = text.indexOf('{{'); open >= 0; open = text.indexOf('{{', rest)) {
    const {keyword, expression, end, trimsBefore, trimsAfter} = readAction(
      text,
      open,
      what,
      options,
    )
    copy(open, trimsBefore)
    if (keyword) {
      blocks.follow(keyword, expression)
    } else if (expression) {
      blocks.add(expression.fixed === undefined ? expression : String(expression.fixed))
    }
    rest = end
    trim = trimsAfter
  }

  copy(text.length, false)

  const parts = blocks.finish()
  if (parts.every((part) => typeof part === 'string')) return literal(parts.join(''))
  return {dynamic: true, render: (values) => renderParts(parts, values)}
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

/** A template that is valid in Go, with a part of the language that is missing here. */
class UnsupportedTemplateError extends UsageError {}

/** The other keywords and functions of Go. */
const UNSUPPORTED =
  /^(range|with|define|block|template|len|index|slice|print|println|html|js|urlquery)$/
const DECLARATION = /^\{\{(-\s)?\s*((if|range|with)\s+)?\$\w*\s*(,|:=)/

function createTemplateError(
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

/** `fixed` is the value of a constant. */
type Expression = Builtin & {fixed?: TemplateValue}

const fixed = (kind: ValueKind, value: TemplateValue): Expression => ({
  kind,
  fixed: value,
  of: () => value,
})

/** A string, a whole number, a name with or without a dot, or a sign, after white space. */
const TOKEN =
  /\s*(?:("(?:[^"\\\n]|\\.)*")|`([^`]*)`|([-+]?\d+)(?![\w.])|\.?([A-Za-z_]\w*)|([()|]))/y
const OPENING = /\{\{(-\s)?\s*(\/\*[\s\S]*?\*\/)?/y
const KEYWORD = /(?:(?:else\s+)?if|else|end)\b/y
const CLOSING = /(\s+-)?\s*\}\}/y
/** The maximum payload of servers. */
const MAX_RANDOM_LENGTH = 64 * 1024 * 1024

/**
 * Parses an action of a template, which begins with `{{` at `start`. Without a keyword and an
 * expression it is a comment.
 */
function readAction(text: string, start: number, what: string, options: TemplateOptions) {
  const {inReply = false, words} = options
  let at = start
  const [, dash, comment] = take(OPENING)!
  const keyword = comment === undefined ? readKeyword() : undefined
  const hasExpression = comment === undefined && keyword !== 'else' && keyword !== 'end'
  const expression = hasExpression ? pipeline() : undefined
  const closing = take(CLOSING)
  if (!closing) throw unreadable()

  return {
    keyword,
    expression,
    end: at,
    trimsBefore: dash !== undefined,
    trimsAfter: closing[1] !== undefined,
  }

  function readKeyword(): Keyword | undefined {
    return take(KEYWORD)?.[0].replace(/\s+/, ' ') as Keyword | undefined
  }

  /** The value of each command is the last argument of the next one. */
  function pipeline(): Expression {
    let value = command()
    while (takes('|')) value = command(value)
    return value
  }

  function command(piped?: Expression): Expression {
    const token = nextToken()
    const name = token?.[4]
    const args: Expression[] = []
    const first = token && name === undefined ? operand(token) : undefined
    for (let next = nextToken(); next; next = nextToken()) args.push(operand(next))
    if (piped) args.push(piped)
    if (name !== undefined) return call(name, args)
    if (!first || args.length > 0) throw unreadable()
    return first
  }

  function operand(token: RegExpExecArray): Expression {
    const [, quoted, raw, number, name, sign] = token
    if (quoted !== undefined) return fixed('text', unquote(quoted))
    if (raw !== undefined) return fixed('text', raw)
    if (name !== undefined) return call(name, [])
    if (number !== undefined) return numberOrToken(number)
    if (sign !== '(') throw unreadable()

    const inner = pipeline()
    if (!takes(')')) throw unreadable()
    return inner
  }

  /** In a reply, a single number is a token of the subject. */
  function numberOrToken(digits: string): Expression {
    const isAlone = /^\{\{(-\s)?\s*$/.test(text.slice(start, at - digits.length))
    if (inReply && isAlone && /^\d/.test(digits)) return subjectToken(Number(digits))
    const value = BigInt(digits)
    return fixed('number', Number.isSafeInteger(Number(value)) ? Number(value) : value)
  }

  function call(name: string, args: Expression[]): Expression {
    if (name === 'printf') return printf(args)
    if (name === 'Random' && !words) return random(args)

    const compileCondition = CONDITIONS.get(name)
    try {
      if (compileCondition) return compileCondition(name, args)
    } catch (error) {
      throw wrong((error as Error).message)
    }

    const known: Vocabulary = words ?? (inReply ? {...builtins, ...replyBuiltins} : builtins)
    const word = Object.hasOwn(known, name) ? known[name] : undefined
    if (!word) {
      throw wrong(`there is no function "${name}"`, UNSUPPORTED.test(name) && args.length > 0)
    }

    if (typeof word === 'function') {
      const [argument] = args
      if (args.length !== 1 || typeof argument?.fixed !== 'string') {
        throw wrong(`${name} takes a name in quotes: {{${name} "NAME"}}`)
      }
      return word(argument.fixed)
    }

    if (args.length > 0) throw wrong(`${name} takes no arguments: {{${name}}}`)
    return word
  }

  function printf([format, ...args]: Expression[]): Expression {
    if (typeof format?.fixed !== 'string') {
      throw wrong(
        'printf takes a format in quotes: {{printf "%03d" Count}}',
        format?.kind === 'text',
      )
    }
    try {
      const kinds = args.map(({kind}) => kind)
      const write = compileFormat(format.fixed, kinds)
      const constants = args.map((arg) => arg.fixed)
      if (constants.every((value) => value !== undefined)) return fixed('text', write(constants))
      return {kind: 'text', of: (values) => write(args.map((arg) => arg.of(values)))}
    } catch (error) {
      throw wrong((error as Error).message, true)
    }
  }

  function random(args: Expression[]): Expression {
    const lengths = args.map(({fixed}) => fixed)
    const isLength = (value: unknown): value is number =>
      typeof value === 'number' && value >= 0 && value <= MAX_RANDOM_LENGTH
    const [one, other] = lengths
    if (lengths.length !== 2 || !isLength(one) || !isLength(other)) {
      throw wrong(`Random takes two lengths from 0 to ${MAX_RANDOM_LENGTH}: {{Random 5 10}}`)
    }

    return {kind: 'text', of: () => randomText(one, other)}
  }

  /** The next token; undefined at the end of a command. */
  function nextToken(): RegExpExecArray | undefined {
    const before = at
    const token = take(TOKEN)
    if (token && (token[5] === undefined || token[5] === '(')) return token
    at = before
    return undefined
  }

  function takes(sign: '|' | ')'): boolean {
    const before = at
    if (take(TOKEN)?.[5] === sign) return true
    at = before
    return false
  }

  function take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = at
    const match = pattern.exec(text)
    if (match) at = pattern.lastIndex
    return match ?? undefined
  }

  /** Supports the string escapes that Go and JSON have in common. */
  function unquote(quoted: string): string {
    try {
      return parsePlainJson(quoted) as string
    } catch {
      throw wrong(`cannot read the string ${quoted}`)
    }
  }

  function unreadable(): UsageError {
    const end = text.indexOf('}}', start)
    if (end < 0) return wrong('"{{" without "}}"')

    const action = text.slice(start, Math.min(end + 2, start + 60))
    return wrong(`cannot read ${action}`, DECLARATION.test(action))
  }

  function wrong(problem: string, isValidInGo = false): UsageError {
    const Class = isValidInGo ? UnsupportedTemplateError : UsageError
    return createTemplateError(problem, what, options, Class)
  }
}
