import {expandExamples, type FlagShape, words} from '../base/flag-words.ts'

type Arg = {required?: boolean; multiple?: boolean; hidden?: boolean}

/** The parts of a command's declaration that hints need. `flags` lacks the global flags. */
export type Syntax = {
  id: string
  args?: {[name: string]: Arg}
  flags?: {
    [name: string]: FlagShape & {hidden?: boolean; multiple?: boolean; options?: readonly string[]}
  }
  examples?: unknown[]
  commonFlags?: string[]
}

/** The usage line of a command. */
export function usage({id, args = {}}: Syntax): string {
  const shown = Object.entries(args).filter(([, {hidden}]) => !hidden)
  return ['nats', words(id), ...shown.map(argUsage), '[flags]'].join(' ')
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
