import {expandExamples, toTypedCommand} from '#core/base/flag-words.ts'
import type {DeclaredFlags} from './facts.ts'

type Arg = {required?: boolean; multiple?: boolean; hidden?: boolean}

/** Hints for errors about arguments. */
export type ArgumentAdvice = {
  /** What a surplus or invalid argument is probably meant for. */
  invalid?: string
  missing?: string
}

/** The parts of a command's declaration that hints need. `flags` lacks the global flags. */
export type Syntax = {
  id: string
  args?: {[name: string]: Arg}
  flags?: DeclaredFlags
  examples?: unknown[]
  contradictions?: readonly {[flag: string]: readonly string[] | undefined}[]
  commonFlags?: string[]
  argumentAdvice?: ArgumentAdvice
}

/** The usage line of a command. */
export function usage({id, args = {}}: Syntax): string {
  const shown = Object.entries(args).filter(([, {hidden}]) => !hidden)
  return ['nats', toTypedCommand(id), ...shown.map(argUsage), '[flags]'].join(' ')
}

function argUsage([name, {required, multiple}]: [string, Arg]): string {
  const text = `${name.toUpperCase()}${multiple ? '…' : ''}`
  return required ? text : `[${text}]`
}

/** A hint with the usage line and an example, each on its own line below `advice`. */
export function withUsage(command: Syntax, advice?: string): string {
  const examples = expandExamples({id: command.id, examples: (command.examples ?? []).map(String)})
  const example = examples.find((text) => !text.includes('\n'))
  return joinHints([advice, `usage: ${usage(command)}`, example && `example: ${example}`])
}

/** Puts the hints that there are below each other. */
export const joinHints = (hints: (string | false | undefined)[]): string =>
  hints.filter(Boolean).join(`\n${' '.repeat('nats: hint: '.length)}`)
