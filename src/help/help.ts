import {CONNECTION_FLAGS, GUIDES, type Index, type Node} from '../argv.ts'
import {expandExamples, words} from '../lib/core/base/flag-words.ts'
import {largest} from '../lib/core/base/integers.ts'
import type {Impact, ImpactOfFlags} from '../lib/core/connection/impact.ts'
import {join, styled, styles, type Text} from '../lib/core/output/sanitize.ts'
import {columns} from '../lib/core/output/terminal.ts'
import {wrap} from '../lib/core/output/wrap.ts'
import type {Plugin} from '../lib/topics/plugins/find.ts'
import {guides} from './guides.ts'

// Part of the same file of the build.
export {suggest} from './suggest.ts'

/** The declarations of flags, arguments and commands in the help files of the build. */
export type Flag = {
  name: string
  type: 'boolean' | 'option'
  char?: string
  aliases?: string[]
  allowNo?: boolean
  helpValue?: string
  options?: string[]
  summary?: string
  hidden?: boolean
  multiple?: boolean
  default?: unknown
}
export type Arg = {
  name: string
  description?: string
  required?: boolean
  multiple?: boolean
  hidden?: boolean
  options?: string[]
  default?: unknown
}
export type Command = {
  id: string
  aliases: string[]
  summary: string
  description?: string
  examples: string[]
  args: Record<string, Arg>
  flags: Record<string, Flag>
  contradictions?: {[flag: string]: string[]}[]
  exitCodes?: {[code: string]: string}
  impact: Impact
  impactOfFlags?: ImpactOfFlags
}
type Row = [string, string]
type Section = {title: string; lines: string[]}

/** The commands and topics in `nats --help`, common ones first. */
const GROUPS = {
  Messages: ['publish', 'subscribe', 'request', 'reply', 'service'],
  JetStream: [
    'stream',
    'consumer',
    'kv',
    'object',
    'counter',
    'dead-letters',
    'backup',
    'export',
    'diff',
    'apply',
  ],
  'Connections and accounts': ['context', 'account', 'auth', 'jwt', 'rtt'],
  'Servers and monitoring': ['server', 'top', 'events', 'trace', 'lint', 'audit'],
  Tools: [
    'browse',
    'shell',
    'bench',
    'latency',
    'errors',
    'schema',
    'cheat',
    'completion',
    'plugins',
  ],
}

/**
 * Renders the help of a command, a topic, the global flags or (for an empty ID) the program. It
 * reads the index and the help files of the build, so that no command is loaded.
 */
export function renderHelp(
  id: string,
  {root}: Index,
  readFile: (name: string) => string,
  plugins: Plugin[],
): Promise<Text> {
  const read = (name: string) => JSON.parse(readFile(`help/${name}.json`))
  if (!id) return rootHelp(root, plugins)
  if (id === CONNECTION_FLAGS) return connectionHelp(read('global-flags'))
  if (id === GUIDES) return guidesHelp()
  const node = id.split(':').reduce((above, name) => above.children[name]!, root)
  return node.id ? commandHelp(read(id.replaceAll(':', '/'))) : topicHelp(id, node)
}

const FIRST_STEPS: Row[] = [
  ['nats server run --jetstream', 'Run a local server'],
  ['nats help quick-start', 'Try the main commands'],
  ['nats context add NAME -s URL', 'Save the connection to your own server'],
  ['nats browse', 'Look at streams, buckets and messages'],
  ['nats server doctor', 'Diagnose problems on all servers'],
]

function rootHelp(root: Node, plugins: Plugin[]): Promise<Text> {
  const all = rows(root, (node) => isCommand(node) || isTopic(node))
  const grouped: string[] = Object.values(GROUPS).flat()
  const groups = {
    ...GROUPS,
    'More commands': all.map(([name]) => name).filter((name) => !grouped.includes(name)),
  }

  return page(
    'The NATS command line.',
    listing('Start here', FIRST_STEPS),
    section('Usage', ['nats COMMAND [flags]']),
    ...Object.entries(groups).map(([title, names]) =>
      listing(
        title,
        names.flatMap((name) => all.filter(([other]) => other === name)),
        largest(all.map(([name]) => name.length)),
      ),
    ),
    listing(
      'Plugins',
      plugins.map(({name, summary, command}) => [name, summary || command]),
    ),
    section('Help', [
      'nats COMMAND --help   Show details and examples of a command',
      'nats --help-llm       Show help as Markdown for AI agents; also after a command',
      'nats help flags       Show the connection flags that all commands accept',
      'nats help guides      List the guides',
    ]),
  )
}

const guidesHelp = (): Promise<Text> =>
  page(
    listing(
      'Guides',
      Object.entries(guides).map(([name, {summary}]): Row => [`nats help ${name}`, summary]),
    ),
  )

const connectionHelp = (globalFlags: Record<string, Flag>): Promise<Text> =>
  page(
    'All commands accept these flags, before or after the name of the command.',
    listing('Connection flags', flagRows(globalFlags)),
    'A setting without a flag comes from the environment variable, then from the context. `nats context explain` shows the values in use.',
    'NATS_COMPAT=go gives scripts the exit codes of the Go client, and accepts what it accepts: see `nats help migrating`.',
  )

function topicHelp(id: string, topic: Node): Promise<Text> {
  return page(
    `${topic.summary}.`,
    section('Usage', [`nats ${words(id)} COMMAND …`]),
    listing('Commands', rows(topic, isCommand)),
    listing('Topics', rows(topic, isTopic)),
    aliasLine(topic.aliases),
  )
}

function commandHelp(command: Command): Promise<Text> {
  const args = Object.values(command.args).filter(({hidden}) => !hidden)
  return page(
    `${command.summary}.`,
    section('Usage', [usage(command)]),
    command.description && wrap(command.description, columns()).join('\n'),
    listing(
      'Arguments',
      args.map(({name, description}): Row => [name.toUpperCase(), description ?? '']),
    ),
    listing('Flags', flagRows(command.flags)),
    section('Examples', expandExamples(command)),
    aliasLine(command.aliases.map((alias) => alias.slice(alias.lastIndexOf(':') + 1))),
    'Connection flags (--server, --context, --creds, …): nats help flags',
  )
}

async function page(...parts: (string | Section | undefined | false)[]): Promise<Text> {
  const {bold} = await styles()
  const render = ({title, lines}: Section) =>
    styled`${bold(title)}\n${lines.map((line) => `  ${line}`).join('\n')}`
  const texts = parts.flatMap((part) =>
    part ? [typeof part === 'string' ? part : render(part)] : [],
  )
  return styled`${join(texts, '\n\n')}\n`
}

const section = (title: string, lines: string[]): Section | false =>
  lines.length > 0 && {title, lines}
const aliasLine = (aliases: string[]) =>
  aliases.length > 0 && `Also known as: ${aliases.join(', ')}`

/** The usage line of a command. */
export function usage({id, args}: Command): string {
  const shown = Object.values(args).filter(({hidden}) => !hidden)
  return ['nats', words(id), ...shown.map(argUsage), '[flags]'].join(' ')
}

function argUsage({name, required, multiple}: Arg): string {
  const text = `${name.toUpperCase()}${multiple ? '…' : ''}`
  return required ? text : `[${text}]`
}

const isCommand = ({id, hidden}: Node) => id !== undefined && !hidden
const isTopic = ({children}: Node): boolean =>
  Object.values(children).some((child) => isCommand(child) || isTopic(child))

/** They keep working, but `nats backup` has the same. */
const OLD_BACKUP_COMMAND = /^(stream|account):(backup|restore)$/

function rows({children}: Node, wanted: (node: Node) => boolean): Row[] {
  const shown = Object.entries(children).filter(
    ([, child]) => wanted(child) && !OLD_BACKUP_COMMAND.test(child.id ?? ''),
  )
  return shown.map(([name, {summary}]) => [name, summary])
}

/** Longer lists of values are part of the description instead. */
const MAX_VALUES = 100

function flagRows(flags: Record<string, Flag>): Row[] {
  const visible = Object.values(flags).filter(({hidden}) => !hidden)
  return visible.map((flag) => {
    const long = `--${flag.allowNo ? '[no-]' : ''}${flag.name}`
    const values = flag.options?.join('|')
    const shown = values && values.length <= MAX_VALUES ? values : (flag.helpValue ?? 'VALUE')
    const value = flag.type === 'option' ? ` ${shown}` : ''
    const fallback = flag.default === undefined ? '' : ` (default ${flag.default})`
    return [
      `${flag.char ? `-${flag.char}, ` : '    '}${long}${value}`,
      `${flag.summary ?? ''}${fallback}`,
    ]
  })
}

/**
 * Two columns. The left one has at most 34 characters; after a longer name, the text begins on the
 * next line.
 */
function listing(
  title: string,
  rows: Row[],
  widest = largest(rows.map(([name]) => name.length)),
): Section | false {
  const left = Math.min(34, widest) + 2
  const width = Math.min(columns(), 120) - left - 2
  const lines = rows.flatMap(([name, text]) => {
    const [first = '', ...more] = wrap(text, width)
    const indented = more.map((line) => ' '.repeat(left) + line)
    return name.length > left - 2
      ? [name, ' '.repeat(left) + first, ...indented]
      : [name.padEnd(left) + first, ...indented]
  })
  return section(
    title,
    lines.map((line) => line.trimEnd()),
  )
}
