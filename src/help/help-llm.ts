import {toTypedCommand} from '#core/base/flag-words.ts'
import type {Impact} from '#core/connection/settings/impact.ts'
import type {Index} from '../argv.ts'
import {type CommandHelp, describeProgram, type FlagHelp, type Program} from './help-json.ts'
import {findScope} from './scope.ts'

const IMPACTS: {[impact in Impact]: {tag: string; meaning: string}} = {
  reads: {tag: 'impact:ro', meaning: 'only reads'},
  writes: {tag: 'impact:rw', meaning: 'can create or change data'},
  deletes: {tag: 'impact:rw', meaning: 'can delete or consume data'},
}

const LEGEND =
  '`scope:system` needs a user of the system account, `scope:user` does not. `impact:rw` can change servers, contexts, keys or plugins; `impact:ro` does not, but may write the files that it is asked for. For details: `nats COMMAND --help-llm`.'

/**
 * Renders `--help-llm` of a command, a topic or (for an empty ID) the program, with the sections and
 * tags of the Go client.
 *
 * @param readFile reads a file of the build
 */
export function renderMarkdownHelp(
  id: string,
  index: Index,
  readFile: (name: string) => string,
): string {
  const program = describeProgram(id, index, readFile)
  const name = toTypedCommand(id)
  const command = program.commands.find((command) => command.name === name)

  const blocks = [
    `# nats ${name}`.trimEnd(),
    ...(command ? commandBlocks(command) : topicBlocks(name, program)),
    ...section('Global Flags', flagTable(program.flags)),
    // The program lists the general codes, a command those of its own, and a topic none.
    ...section('Exit Codes', exitCodeTable(id ? command?.exit_codes : program.exit_codes)),
  ]
  return `${blocks.filter(Boolean).join('\n\n')}\n`
}

function commandBlocks(command: CommandHelp): string[] {
  const args = command.arguments.map((arg) => [
    code(arg.name.toUpperCase() + (arg.repeatable ? '…' : '')),
    arg.required ? 'yes' : 'no',
    arg.values ? `${arg.description} (one of ${arg.values.join(', ')})` : arg.description,
    arg.default ?? '',
  ])

  return [
    `${command.summary}.`,
    command.description ?? '',
    labelledList('Tags', listTags(command)),
    `**Impact:** ${[IMPACTS[command.impact].meaning, ...listFlagImpacts(command)].join('; ')}`,
    labelledList('Aliases', command.aliases),
    ...section('Usage', codeBlock([command.usage])),
    ...section('Arguments', table(['Argument', 'Required', 'Description', 'Default'], args)),
    ...section('Flags', flagTables(command.flags)),
    ...section('Examples', codeBlock(command.examples)),
  ]
}

function topicBlocks(name: string, {topics, commands}: Program): string[] {
  const topic = topics.find((topic) => topic.name === name)
  const rows = commands.map((command) => [
    code(`nats ${command.name}`),
    command.summary,
    [listTags(command).map(code).join(', '), ...listFlagImpacts(command)].join('; '),
  ])

  return [
    `${topic?.summary ?? 'The NATS command line'}.`,
    // The reverse order puts `scope:` before `impact:`, as for a command.
    labelledList('Tags', [...new Set(commands.flatMap(listTags))].sort().reverse()),
    labelledList('Aliases', topic?.aliases),
    ...section('Usage', codeBlock([`${`nats ${name}`.trimEnd()} COMMAND [flags]`])),
    ...section('Subcommands', table(['Command', 'Description', 'Tags'], rows)),
    LEGEND,
  ]
}

const listTags = ({name, impact}: CommandHelp) => [`scope:${findScope(name)}`, IMPACTS[impact].tag]

/** An agent that may only read has to know the flags with which a command does more. */
const listFlagImpacts = ({flags}: CommandHelp): string[] =>
  flags.flatMap(({name, impact}) =>
    impact ? [`with ${code(`--${name}`)} it ${IMPACTS[impact].meaning}`] : [],
  )

/** A table for each group of flags. */
function flagTables(flags: FlagHelp[]): string {
  const titles = [...new Set(flags.map(({group}) => group))]
  const blocks = titles.flatMap((title) => [
    ...(title ? [`### ${title}`] : []),
    flagTable(flags.filter(({group}) => group === title)),
  ])
  return blocks.join('\n\n')
}

function flagTable(flags: FlagHelp[]): string {
  const rows = flags.map((flag) => {
    const short = flag.char ? `-${flag.char}, ` : ''
    const long = `--${flag.negatable ? '[no-]' : ''}${flag.name}`
    const value = flag.type === 'option' ? ` ${flag.value ?? 'VALUE'}` : ''
    const values = flag.values ? ` (one of ${flag.values.join(', ')})` : ''
    return [code(short + long + value), flag.description + values, flag.default ?? '']
  })
  return table(['Flag', 'Description', 'Default'], rows)
}

const exitCodeTable = (codes: Program['exit_codes'] = []) =>
  table(
    ['Code', 'Meaning'],
    codes.map(({code, meaning}) => [String(code), meaning]),
  )

/* These return nothing if there is no content. */

const section = (title: string, content: string): string[] =>
  content ? [`## ${title}`, content] : []

const labelledList = (label: string, items: string[] = []): string =>
  items.length > 0 ? `**${label}:** ${items.map(code).join(', ')}` : ''

const codeBlock = (lines: string[]): string =>
  lines.length > 0 ? ['```', ...lines, '```'].join('\n') : ''

function table(head: string[], rows: string[][]): string {
  if (rows.length === 0) return ''

  const escapeCell = (text: string) => text.replaceAll('|', '\\|').replaceAll('\n', ' ')
  const lines = [head, head.map(() => '---'), ...rows]
  return lines.map((cells) => `| ${cells.map(escapeCell).join(' | ')} |`).join('\n')
}

const code = (text: string) => `\`${text}\``
