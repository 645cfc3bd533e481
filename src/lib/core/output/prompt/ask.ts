// This file has the prompts, which inquirer shows. inquirer writes to the terminal itself, so texts
// from outside the program must be sanitized first. Each `ask…` function takes the flag that
// answers its question, and names that flag in an error if there is no terminal.

import type {WriteStream} from 'node:tty'
import {UsageError} from '#core/base/errors.ts'
import {hasThousandsSeparators} from '#core/base/units.ts'
import {formatNumber} from '../human.ts'
import {sanitize} from '../sanitize.ts'
import {writeStderr} from '../stdout.ts'
import {canAsk, describeNoTerminal, withPromptTarget} from './questions.ts'

/** Runs a prompt of inquirer: `ask` must pass on the context that it gets. */
export async function prompt<T>(
  ask: (context: {input: NodeJS.ReadableStream; output: WriteStream}) => Promise<T>,
  input: NodeJS.ReadableStream = process.stdin,
): Promise<T> {
  const {openPromptOutput} = await import('./prompt-output.ts')
  // An arrow key begins with the byte of Escape, which cancels a prompt. inquirer waits only 50 ms
  // for the other bytes, too little on a slow link. Only the first call of `emitKeypressEvents` for
  // an input sets that time, so this one keeps Node's 500 ms.
  process.getBuiltinModule('node:readline').emitKeypressEvents(input)
  // After Ctrl+Z and `fg`, Node leaves the input paused, which would end the program.
  const resume = () => setImmediate(() => input.resume())
  process.on('SIGCONT', resume)
  try {
    return await ask({input, output: openPromptOutput()})
  } finally {
    process.off('SIGCONT', resume)
  }
}

const toMessage = (question: string): string => sanitize(withPromptTarget(question))

/** Printed before a series of prompts. */
export const KEYS_NOTICE = 'Press ENTER for the default, ? for help\n'

/** Returns the error for an invalid answer, and undefined for a valid one. */
export type AnswerCheck = (answer: string) => string | undefined

const describeCannotPrompt = (what: string): string =>
  `${describeNoTerminal().replace(/^Not/, 'not')}: cannot prompt for ${what}`

/** @throws UsageError that names the flag to use instead */
function refuseWithoutTerminal(question: string, flag: string): void {
  if (canAsk()) return
  throw new UsageError(
    describeCannotPrompt(`"${question}"`),
    flag === '--force' ? 'pass --force to skip the confirmation' : `pass ${flag} instead`,
  )
}

/**
 * Call this before several prompts, to report all missing settings at once if there is no terminal.
 *
 * @param missing the flags or arguments that were not given
 * @param ErrorClass pass `MissingArgument` to add the usage line to the error
 */
export function refuseMissingWithoutTerminal(missing: string[], ErrorClass = UsageError): void {
  if (missing.length === 0 || canAsk()) return
  throw new ErrorClass(describeCannotPrompt(missing.join(', ')), `pass ${missing.join(' and ')}`)
}

/**
 * The notice of a command such as `stream add` that used defaults because it could not prompt.
 *
 * @param consequence a sentence on why that matters; if it is empty, so is the notice
 */
export const describeDefaults = (consequence: string): string =>
  consequence && `${describeNoTerminal()}, so missing settings get their defaults. ${consequence}`

/**
 * Lists the defaults that cannot be changed later, for `describeDefaults`. Empty if there are none.
 *
 * @param defaulted for each such setting, its description if it got the default, or else false
 */
export function describeFixed(defaulted: (string | false)[], separator = ', '): string {
  const list = defaulted.filter(Boolean).join(separator)
  return list && `These cannot be changed later: ${list}`
}

/** Turns a parser into a check, whose result is the message of the UsageError that it throws. */
export const checkWith =
  (parse: (answer: string) => unknown): AnswerCheck =>
  (answer) => {
    try {
      parse(answer)
      return undefined
    } catch (error) {
      return (error as UsageError).detail
    }
  }

/**
 * Prompts for a text until `check` accepts it.
 *
 * @param initial the answer for Enter
 * @param help shown for the answer `?`
 */
export async function askText(
  question: string,
  flag: string,
  initial = '',
  check?: AnswerCheck,
  help = `See ${flag} in the help of this command`,
) {
  refuseWithoutTerminal(question, flag)
  const {input} = await import('@inquirer/prompts')
  const isHelp = (answer: string) => answer.trim() === '?'
  // Tables print a number as `1,000`. Where such a text is valid, it stays.
  const read = (answer: string) => {
    const text = answer.trim()
    return hasThousandsSeparators(text) && check?.(text) ? text.replaceAll(',', '') : text
  }
  // For inquirer, true accepts an answer, and a text is the error.
  const validate = (answer: string) => {
    const error = isHelp(answer) ? undefined : check?.(read(answer))
    return error ? sanitize(error) : true
  }

  for (;;) {
    const settings = {message: toMessage(question), default: initial || undefined, validate}
    const answer = await prompt((context) => input(settings, context))
    if (!isHelp(answer)) return read(answer)
    writeStderr(`${help}\n`)
  }
}

/** Prompts twice for a secret without showing it. */
export async function askSecret(
  question: string,
  flag: string,
  check: AnswerCheck,
): Promise<string> {
  refuseWithoutTerminal(question, flag)
  const {password} = await import('@inquirer/prompts')
  const validate = (answer: string) => check(answer) ?? true
  const secret = await prompt((context) => password({message: question, validate}, context))
  const validateRepetition = (answer: string) => answer === secret || 'the two entries differ'
  return prompt((context) =>
    password({message: `${question} again`, validate: validateRepetition}, context),
  )
}

export async function askChoice<T extends string>(
  question: string,
  flag: string,
  choices: {name: string; value: T; description?: string}[],
  initial: T,
): Promise<T> {
  refuseWithoutTerminal(question, flag)
  const {select} = await import('@inquirer/prompts')
  const shown = choices.map((choice) => ({...choice, name: sanitize(choice.name)}))
  const settings = {message: toMessage(question), choices: shown, default: initial}
  return prompt((context) => select<T>(settings, context))
}

/** The rows for the question, for the line about the keys, and for some space. */
const ROWS_BESIDE_LIST = 4
const DEFAULT_TERMINAL_ROWS = 24

/** The names that contain the typed text. An exact match comes first, for Enter to select. */
function listMatches(names: string[], typed: string): string[] {
  const wanted = typed.toLowerCase()
  const rank = (name: string) => {
    if (name === typed) return 0
    return name.toLowerCase() === wanted ? 1 : 2
  }
  const matches = names.filter((name) => name.toLowerCase().includes(wanted))
  return matches.sort((a, b) => rank(a) - rank(b))
}

/** Prompts for one of `names`, which the user can filter by typing. */
export async function pickName(
  question: string,
  names: string[],
  describe = (name: string) => name,
  input?: NodeJS.ReadableStream,
): Promise<string> {
  const {search} = await import('@inquirer/prompts')
  // inquirer calls `source` when the typed text changes. `keysHelpTip` counts its last result.
  let matches = names
  const source = (typed = '') => {
    matches = listMatches(names, typed.trim())
    return matches.map((name) => ({
      value: name,
      name: sanitize(describe(name)),
      short: sanitize(name),
    }))
  }

  return prompt((context) => {
    const pageSize = Math.max(1, (context.output.rows || DEFAULT_TERMINAL_ROWS) - ROWS_BESIDE_LIST)
    const keysHelpTip = () => {
      const hidden = matches.length - pageSize
      const more = hidden > 0 ? `${formatNumber(hidden)} more • ` : ''
      return `${more}type to filter • ↑↓ navigate • ⏎ select`
    }
    const theme = {style: {keysHelpTip}}
    return search({message: toMessage(question), source, pageSize, theme, loop: false}, context)
  }, input)
}

/**
 * Asks a question with the answers yes and no.
 *
 * @param initial the answer for Enter
 * @param help shown for the answer `?`. inquirer's `confirm` cannot do that, so this asks for text.
 */
export async function askYes(
  question: string,
  flag: string,
  initial = false,
  help?: string,
): Promise<boolean> {
  if (help !== undefined) {
    const check: AnswerCheck = (answer) =>
      /^(y|yes|n|no)$/i.test(answer) ? undefined : 'answer yes or no'
    return /^y/i.test(await askText(question, flag, initial ? 'yes' : 'no', check, help))
  }

  refuseWithoutTerminal(question, flag)
  const {confirm} = await import('@inquirer/prompts')
  return prompt((context) => confirm({message: toMessage(question), default: initial}, context))
}
