import {UsageError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import type {Keyword} from './blocks.ts'
import {compileCall, constant, type ToError} from './calls.ts'
import {createTemplateError, type TemplateOptions, UnsupportedTemplateError} from './errors.ts'
import {type Expression, subjectToken} from './functions.ts'

/** A string, a whole number, a name with or without a dot, or a sign, after white space. */
const TOKEN =
  /\s*(?:(?<quoted>"(?:[^"\\\n]|\\.)*")|`(?<raw>[^`]*)`|(?<number>[-+]?\d+)(?![\w.])|\.?(?<name>[A-Za-z_]\w*)|(?<sign>[()|]))/y
const OPENING = /\{\{(-\s)?\s*(\/\*[\s\S]*?\*\/)?/y
const KEYWORD = /(?:(?:else\s+)?if|else|end)\b/y
const CLOSING = /(\s+-)?\s*\}\}/y
const DECLARATION = /^\{\{(-\s)?\s*((if|range|with)\s+)?\$\w*\s*(,|:=)/

/** The groups of TOKEN. Exactly one is set. */
type Token = {quoted?: string; raw?: string; number?: string; name?: string; sign?: string}

/**
 * Parses one action of a template, which is the text from `{{` to `}}`:
 *
 *     action   = comment, or [keyword] [pipeline]
 *     pipeline = command | command | …
 *     command  = name operand operand …, or one operand
 *     operand  = string, number, name, or (pipeline)
 */
export class ActionParser {
  private readonly text: string
  private readonly start: number
  private readonly options: TemplateOptions
  private readonly toError: ToError
  private position: number
  private usesRequest = false

  /**
   * @param start the position of `{{`
   * @param what names the text in an error
   */
  constructor(text: string, start: number, what: string, options: TemplateOptions) {
    this.text = text
    this.start = start
    this.position = start
    this.options = options
    this.toError = (problem, isValidInGo) =>
      createTemplateError(
        problem,
        what,
        options,
        isValidInGo ? UnsupportedTemplateError : UsageError,
      )
  }

  /** A comment has neither a keyword nor an expression. */
  read() {
    const [, dash, comment] = this.take(OPENING)!
    const keyword = comment === undefined ? this.readKeyword() : undefined
    const hasExpression = comment === undefined && keyword !== 'else' && keyword !== 'end'
    const expression = hasExpression ? this.readPipeline() : undefined
    const closing = this.take(CLOSING)
    if (!closing) throw this.toSyntaxError()

    return {
      keyword,
      expression,
      /** Whether it has the body of a request, or a token of its subject. */
      usesRequest: this.usesRequest,
      end: this.position,
      trimsBefore: dash !== undefined,
      trimsAfter: closing[1] !== undefined,
    }
  }

  private readKeyword(): Keyword | undefined {
    return this.take(KEYWORD)?.[0].replace(/\s+/, ' ') as Keyword | undefined
  }

  /** The value of each command is the last argument of the next one. */
  private readPipeline(): Expression {
    let value = this.readCommand()
    while (this.takeSign('|')) value = this.readCommand(value)
    return value
  }

  private readCommand(piped?: Expression): Expression {
    const token = this.takeOperand()
    if (!token) throw this.toSyntaxError()
    if (token.name !== undefined) {
      return this.compileCall(token.name, this.readArguments(piped))
    }

    const value = this.readOperand(token)
    if (this.readArguments(piped).length > 0) throw this.toSyntaxError()
    return value
  }

  private compileCall(name: string, args: Expression[]): Expression {
    if (name === 'Request') this.usesRequest = true
    return compileCall(name, args, this.options, this.toError)
  }

  private readArguments(piped?: Expression): Expression[] {
    const args: Expression[] = []
    for (let token = this.takeOperand(); token; token = this.takeOperand()) {
      args.push(this.readOperand(token))
    }
    return piped ? [...args, piped] : args
  }

  private readOperand({quoted, raw, number, name}: Token): Expression {
    if (quoted !== undefined) return constant('text', this.unquote(quoted))
    if (raw !== undefined) return constant('text', raw)
    if (name !== undefined) return this.compileCall(name, [])
    if (number !== undefined) return this.readNumber(number)

    const inParentheses = this.readPipeline()
    if (!this.takeSign(')')) throw this.toSyntaxError()
    return inParentheses
  }

  /** In a reply, a single number is a token of the subject. */
  private readNumber(digits: string): Expression {
    const before = this.text.slice(this.start, this.position - digits.length)
    const isAlone = /^\{\{(-\s)?\s*$/.test(before)
    if (this.options.inReply && isAlone && /^\d/.test(digits)) {
      this.usesRequest = true
      return subjectToken(Number(digits))
    }

    const value = BigInt(digits)
    return constant('number', Number.isSafeInteger(Number(value)) ? Number(value) : value)
  }

  /** The first token of an operand; undefined at the end of a command. */
  private takeOperand(): Token | undefined {
    return this.takeTokenIf(({sign}) => sign === undefined || sign === '(')
  }

  private takeSign(wanted: '|' | ')'): boolean {
    return this.takeTokenIf(({sign}) => sign === wanted) !== undefined
  }

  private takeTokenIf(isWanted: (token: Token) => boolean): Token | undefined {
    const {position} = this
    const token = this.take(TOKEN)?.groups
    if (token && isWanted(token)) return token
    this.position = position
    return undefined
  }

  private take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.position
    const match = pattern.exec(this.text)
    if (match) this.position = pattern.lastIndex
    return match ?? undefined
  }

  /** Supports the string escapes that Go and JSON have in common. */
  private unquote(quoted: string): string {
    try {
      return parsePlainJson(quoted) as string
    } catch {
      throw this.toError(`cannot read the string ${quoted}`)
    }
  }

  private toSyntaxError(): Error {
    const {text, start} = this
    const end = text.indexOf('}}', start)
    if (end < 0) return this.toError('"{{" without "}}"')

    const action = text.slice(start, Math.min(end + 2, start + 60))
    return this.toError(`cannot read ${action}`, DECLARATION.test(action))
  }
}
