import {CONDITIONS} from './conditions.ts'
import type {TemplateOptions} from './errors.ts'
import {
  type Builtin,
  builtins,
  compileFormat,
  randomText,
  replyBuiltins,
  type TemplateValue,
  type ValueKind,
  type Vocabulary,
} from './functions.ts'

/** `fixed` is the value of a constant. */
export type Expression = Builtin & {fixed?: TemplateValue}

export const constant = (kind: ValueKind, value: TemplateValue): Expression => ({
  kind,
  fixed: value,
  of: () => value,
})

/** @param isValidInGo whether the Go client would render the template */
export type ToError = (problem: string, isValidInGo?: boolean) => Error

/** The other keywords and functions of Go. */
const UNSUPPORTED =
  /^(range|with|define|block|template|len|index|slice|print|println|html|js|urlquery)$/
/** The maximum payload of servers. */
const MAX_RANDOM_LENGTH = 64 * 1024 * 1024

/** Checks the arguments of a function, and returns the expression that calls it. */
export function compileCall(
  name: string,
  args: Expression[],
  {inReply, words}: TemplateOptions,
  toError: ToError,
): Expression {
  if (name === 'printf') return compilePrintf(args, toError)
  if (name === 'Random' && !words) return compileRandom(args, toError)

  const compileCondition = CONDITIONS.get(name)
  try {
    if (compileCondition) return compileCondition(name, args)
  } catch (error) {
    throw toError((error as Error).message)
  }

  const known: Vocabulary = words ?? (inReply ? {...builtins, ...replyBuiltins} : builtins)
  const word = Object.hasOwn(known, name) ? known[name] : undefined
  if (!word) {
    throw toError(`there is no function "${name}"`, UNSUPPORTED.test(name) && args.length > 0)
  }

  if (typeof word === 'function') {
    const [argument] = args
    if (args.length !== 1 || typeof argument?.fixed !== 'string') {
      throw toError(`${name} takes a name in quotes: {{${name} "NAME"}}`)
    }
    return word(argument.fixed)
  }

  if (args.length > 0) throw toError(`${name} takes no arguments: {{${name}}}`)
  return word
}

function compilePrintf([format, ...args]: Expression[], toError: ToError): Expression {
  if (typeof format?.fixed !== 'string') {
    throw toError(
      'printf takes a format in quotes: {{printf "%03d" Count}}',
      format?.kind === 'text',
    )
  }
  try {
    const kinds = args.map(({kind}) => kind)
    const write = compileFormat(format.fixed, kinds)
    const constants = args.map((arg) => arg.fixed)
    if (constants.every((value) => value !== undefined)) return constant('text', write(constants))
    return {kind: 'text', of: (values) => write(args.map((arg) => arg.of(values)))}
  } catch (error) {
    throw toError((error as Error).message, true)
  }
}

function compileRandom(args: Expression[], toError: ToError): Expression {
  const lengths = args.map(({fixed}) => fixed)
  const isLength = (value: unknown): value is number =>
    typeof value === 'number' && value >= 0 && value <= MAX_RANDOM_LENGTH
  const [one, other] = lengths
  if (lengths.length !== 2 || !isLength(one) || !isLength(other)) {
    throw toError(`Random takes two lengths from 0 to ${MAX_RANDOM_LENGTH}: {{Random 5 10}}`)
  }

  return {kind: 'text', of: () => randomText(one, other)}
}
