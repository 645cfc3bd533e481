import {CONDITIONS} from './conditions.ts'
import type {TemplateOptions} from './errors.ts'
import {
  builtins,
  type Expression,
  evaluateInserted,
  getWritten,
  randomText,
  replyBuiltins,
  type TemplateValue,
  type ValueKind,
  type Vocabulary,
} from './functions.ts'
import {compileFormat, splitFormat} from './printf.ts'

export const constant = (kind: ValueKind, value: TemplateValue): Expression => ({
  kind,
  constantValue: value,
  evaluate: () => value,
})

/**
 * @param isValidInGo whether the Go client would render the template. Such a body is never sent as
 *   plain text, not even with NATS_COMPAT=go.
 */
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
  {inReply, vocabulary}: TemplateOptions,
  toError: ToError,
): Expression {
  if (name === 'printf') return compilePrintf(args, toError)
  // `Random` is a function of the Go client, and a vocabulary replaces all of those.
  if (name === 'Random' && !vocabulary) return compileRandom(args, toError)

  const compileCondition = CONDITIONS.get(name)
  try {
    if (compileCondition) return compileCondition(name, args)
  } catch (error) {
    throw toError((error as Error).message)
  }

  const functions: Vocabulary = vocabulary ?? (inReply ? {...builtins, ...replyBuiltins} : builtins)
  const found = Object.hasOwn(functions, name) ? functions[name] : undefined
  if (!found) {
    // Go would render {{index A B}}. Without arguments, {{index}} is just an unknown name.
    const isValidInGo = UNSUPPORTED.test(name) && args.length > 0
    throw toError(`there is no function "${name}"`, isValidInGo)
  }

  if (typeof found === 'function') {
    const [argument] = args
    if (args.length !== 1 || typeof argument?.constantValue !== 'string') {
      throw toError(`${name} takes a name in quotes: {{${name} "NAME"}}`)
    }
    return found(argument.constantValue)
  }

  if (args.length > 0) throw toError(`${name} takes no arguments: {{${name}}}`)
  return found
}

function compilePrintf([format, ...args]: Expression[], toError: ToError): Expression {
  if (typeof format?.constantValue !== 'string') {
    // Go also accepts a format that is computed.
    const isValidInGo = format?.kind === 'text'
    throw toError('printf takes a format in quotes: {{printf "%03d" Count}}', isValidInGo)
  }
  try {
    const kinds = args.map(({kind}) => kind)
    const write = compileFormat(format.constantValue, kinds)
    const constants = args.map((arg) => arg.constantValue)
    if (constants.every((value) => value !== undefined)) return constant('text', write(constants))

    const {text, verbs} = splitFormat(format.constantValue)
    // Hexadecimal digits have nothing of the text that they encode.
    const inserted = args.filter((_, i) => verbs[i]?.toLowerCase() !== 'x')
    return {
      kind: 'text',
      evaluate: (values) => write(args.map((arg) => arg.evaluate(values))),
      written: text + args.map(getWritten).join(''),
      evaluateInserted: (values) => inserted.flatMap((arg) => evaluateInserted(arg, values)),
    }
  } catch (error) {
    throw toError((error as Error).message, true)
  }
}

function compileRandom(args: Expression[], toError: ToError): Expression {
  const lengths = args.map(({constantValue}) => constantValue)
  const isLength = (value: unknown): value is number =>
    typeof value === 'number' && value >= 0 && value <= MAX_RANDOM_LENGTH
  const [one, other] = lengths
  if (lengths.length !== 2 || !isLength(one) || !isLength(other)) {
    throw toError(`Random takes two lengths from 0 to ${MAX_RANDOM_LENGTH}: {{Random 5 10}}`)
  }

  return {kind: 'text', evaluate: () => randomText(one, other)}
}
