import {ExitCode} from '#core/base/errors.ts'
import {expandExamples, toTypedCommand} from '#core/base/flag-words.ts'
import type {Impact, ImpactOfFlags} from '#core/connection/settings/impact.ts'
import {usage} from '#core/flags/syntax.ts'
import type {Index, Node} from '../argv.ts'
import {type Command, type Flag, withoutHidden} from './declarations.ts'
import {groupFlags} from './flag-groups.ts'

/**
 * Output of `nats help --json`, the source of the man pages and docs/commands/. Scripts read it
 * too, so its fields must keep working (docs/reference/output.md).
 */
export type Program = {
  format: 'nats-help/1'
  version: string
  exit_codes: {code: number; meaning: string}[]
  /** Global flags. */
  flags: FlagHelp[]
  topics: {name: string; aliases?: string[]; summary: string}[]
  commands: CommandHelp[]
}
export type FlagHelp = {
  name: string
  char?: string
  aliases?: string[]
  type: 'boolean' | 'option'
  negatable?: true
  value?: string
  values?: string[]
  repeatable?: true
  default?: string
  env?: string
  /** The impact of the command with this flag, if it is another one. */
  impact?: Impact
  /** The heading in help, if the command has many flags. */
  group?: string
  description: string
}
type ArgumentHelp = {
  name: string
  required?: true
  values?: string[]
  repeatable?: true
  default?: string
  description: string
}
export type CommandHelp = {
  name: string
  aliases?: string[]
  summary: string
  description?: string
  impact: Impact
  usage: string
  arguments: ArgumentHelp[]
  flags: FlagHelp[]
  examples: string[]
  /** Only exit codes whose meaning differs from the general one. */
  exit_codes?: Program['exit_codes']
  /** Each form of the JSON output, with an example. */
  output?: (Output & {command: string})[]
}
/**
 * One form of the JSON output, which scripts/docs/shapes.mjs derives from the types of a command.
 * With `lines`, the command prints a value of this shape on each line, instead of a single one.
 * In `shape`, the key `*` stands for any key, such as the name of a header.
 */
export type Output = {lines?: true; shape: unknown}

const MEANINGS: Record<keyof typeof ExitCode, string> = {
  Done: 'success',
  Failed: 'failure without a more specific code',
  Usage: 'invalid command line, or a confirmation that needs --force',
  NotFound: 'not found',
  Auth: 'authentication failed, permission denied, or read-only context',
  Unreachable: 'server unreachable, or connection lost for good',
  Timeout: 'timeout',
  NoResponders: 'no responders',
  Conflict: 'conflict: already exists, or a wrong last sequence or revision',
  Partial: 'partial failure',
  Different: 'a dry run or diff found a difference, or an assertion failed',
}
const INTERRUPTED = "interrupted before completion: 128 + the signal's number"

const exitCodes = () => [
  ...Object.entries(ExitCode).map(([name, code]) => ({
    code,
    meaning: MEANINGS[name as keyof typeof ExitCode],
  })),
  ...[129, 130, 143].map((code) => ({code, meaning: INTERRUPTED})),
]

/**
 * Describes a command or a topic; an empty ID is the program. No command is loaded.
 *
 * @param readFile reads a file of the build
 */
export function describeProgram(
  id: string,
  {root}: Index,
  readFile: (name: string) => string,
): Program {
  const read = (name: string) => JSON.parse(readFile(`${name}.json`))
  const describe = (name: string) => {
    const path = name.replaceAll(':', '/')
    return describeCommand(read(`help/${path}`), read(`shapes/${path}`))
  }

  const path = id ? id.split(':') : []
  const node = path.reduce((above, name) => above.children[name]!, root)
  return {
    format: 'nats-help/1',
    version: VERSION,
    exit_codes: exitCodes(),
    flags: describeFlags(withoutHidden<Flag>(read('help/global-flags'))),
    topics: listTopics(path, node),
    // Only a command has an `id`.
    commands: (node.id ? [node.id] : commandIdsBelow(node)).map(describe),
  }
}

const commandIdsBelow = ({children}: Node): string[] =>
  Object.values(children).flatMap((child) => [
    ...(child.id && !child.hidden ? [child.id] : []),
    ...commandIdsBelow(child),
  ])

/** A topic and its subtopics. */
function listTopics(path: string[], node: Node): Program['topics'] {
  if (node.id || commandIdsBelow(node).length === 0) return []

  const below = Object.entries(node.children).flatMap(([name, child]) =>
    listTopics([...path, name], child),
  )
  if (path.length === 0) return below
  const aliases = node.aliases.map((alias) => [...path.slice(0, -1), alias].join(' '))
  return [{name: path.join(' '), aliases: unlessEmpty(aliases), summary: node.summary}, ...below]
}

function describeCommand(command: Command, output: Output[]): CommandHelp {
  return {
    name: toTypedCommand(command.id),
    aliases: unlessEmpty(command.aliases.map(toTypedCommand)),
    summary: command.summary,
    description: command.description,
    impact: command.impact,
    usage: usage(command),
    arguments: withoutHidden(command.args).map(
      ({name, required, options, multiple, default: value, description = ''}) => ({
        name,
        required: required || undefined,
        values: options,
        repeatable: multiple || undefined,
        default: toOptionalText(value),
        description,
      }),
    ),
    flags: groupFlags(command).flatMap(({title, flags}) =>
      describeFlags(flags, command.impactOfFlags, title),
    ),
    examples: expandExamples(command),
    exit_codes:
      command.exitCodes &&
      Object.entries(command.exitCodes).map(([code, meaning]) => ({code: Number(code), meaning})),
    output: unlessEmpty(output.map((form) => ({command: jsonExample(command), ...form}))),
  }
}

/**
 * The command as in the first example that calls it, or else its name, with `--json`:
 * `nats kv ls B | sort` gives `nats kv ls B --json`.
 */
function jsonExample(command: Command): string {
  // It ends at the first shell operator or line break outside of quotes.
  const invocation = new RegExp(
    `nats ${toTypedCommand(command.id)}(?= |$)([^|&;<>\\n'"]|'[^']*'|"[^"]*")*`,
  )
  const [line] = expandExamples(command).flatMap((text) => invocation.exec(text)?.[0].trim() ?? [])
  return line?.includes(' --json') ? line : `${line ?? `nats ${toTypedCommand(command.id)}`} --json`
}

/** Omits fields without information. `fallback` says in words what applies without a switch. */
const describeFlags = (flags: Flag[], impacts: ImpactOfFlags = {}, group?: string): FlagHelp[] =>
  flags.map(
    ({
      name,
      char,
      aliases,
      type,
      allowNo,
      helpValue,
      options,
      multiple,
      summary = '',
      ...flag
    }) => ({
      name,
      char,
      aliases: unlessEmpty(aliases),
      type,
      negatable: allowNo || undefined,
      value: type === 'option' ? (helpValue ?? (options ? undefined : 'VALUE')) : undefined,
      values: options,
      repeatable: multiple || undefined,
      default: toOptionalText(flag.default) ?? flag.fallback,
      env: flag.variable,
      impact: impacts[name],
      group,
      description: summary,
    }),
  )

const unlessEmpty = <T>(list: T[] = []) => (list.length > 0 ? list : undefined)

const toOptionalText = (value: unknown) => (value === undefined ? undefined : String(value))
