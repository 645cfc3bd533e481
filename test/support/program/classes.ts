import {createRequire} from 'node:module'
import {join} from 'node:path'
import type {GoCompatibility} from '#core/base/compat.ts'
import {config} from '#core/flags/oclif-config.ts'
import {SILENT} from '#core/output/reporter.ts'
import {BUILD, commands, typed} from './build.ts'

type Declared = {
  name: string
  type?: 'boolean' | 'option'
  required?: boolean
  multiple?: boolean
  options?: string[]
  summary?: string
  description?: string
  mayBeEmpty?: boolean
  emptyMeansNotGiven?: boolean
}
/** The parts of a command class that tests use. */
export type CommandClass = {
  id: string
  prototype: object
  goClient: GoCompatibility
  args?: Record<string, Declared>
  flags?: Record<string, Declared>
}

const require = createRequire(import.meta.url)

/**
 * All command classes by their typed name: `stream cluster balance`. The build loads much faster
 * than the sources.
 */
export const commandClasses: [typed: string, Class: CommandClass][] = commands.map((command) => {
  const {default: Class} = require(
    join(BUILD, 'commands', `${command.id.replaceAll(':', '/')}.cjs`),
  )
  Class.id = command.id
  return [typed(command), Class]
})

type Parsed = {flags: Record<string, unknown>; args: Record<string, unknown>}
type Command = {
  run(): Promise<unknown>
  parse(Class: CommandClass): Promise<Parsed>
  toExitCode(error: object): number
}

/** Creates a command without its constructor, which would add signal handlers hundreds of times. */
export const commandWith = (Class: CommandClass, argv: string[]): Command =>
  Object.assign(Object.create(Class.prototype), {
    argv,
    config,
    globals: {},
    interruption: {},
    reporter: SILENT,
  })

/** Parses a command line without running the command. */
export const parseWith = (Class: CommandClass, argv: string[]): Promise<Parsed> =>
  commandWith(Class, argv).parse(Class)

/** All required flags and arguments, with values that are valid as text, number and duration. */
export const requiredArgs = ({args = {}, flags = {}}: CommandClass, except?: string): string[] => [
  ...Object.entries(flags).flatMap(([name, {required}]) =>
    required && name !== except ? [`--${name}`, '0'] : [],
  ),
  ...Object.values(args).flatMap(({required}) => (required ? ['1'] : [])),
]
