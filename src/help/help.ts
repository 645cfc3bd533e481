import {COMMON_COMMANDS} from '#core/base/common-commands.ts'
import {toTypedCommand} from '#core/base/flag-words.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import type {Text} from '#core/output/sanitize.ts'
import {columns} from '#core/output/terminal.ts'
import type {Plugin} from '#topics/plugins/find.ts'
import {CONNECTION_FLAGS, GUIDES, type Index, type Node} from '../argv.ts'
import {
  aliasLine,
  argumentListing,
  commandHelp,
  flagRow,
  guideLine,
  shortCommandHelp,
} from './command-help.ts'
import type {Command, Flag} from './declarations.ts'
import {guideGroups} from './guides.ts'
import {
  fitsScreen,
  listing,
  measureNames,
  type Parts,
  paragraph,
  type Row,
  renderPage,
  section,
} from './layout.ts'

// Exported here so that they are built and loaded together with the help.
export {replaceSynonym, suggest} from './suggest.ts'

type ReadFile = (name: string) => string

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
  readFile: ReadFile,
  plugins: Plugin[],
): Promise<Text> {
  if (!id) return renderPage(rootHelp(root, plugins))
  if (id === CONNECTION_FLAGS) return renderPage(connectionHelp(readHelp('global-flags', readFile)))
  if (id === GUIDES) return renderPage(guidesHelp())
  const node = findNode(id, root)
  return renderPage(node.id ? commandHelp(readHelp(id, readFile)) : topicHelp(id, node))
}

/** Renders -h: as much of the help as fits on one screen. */
export function renderShortHelp(id: string, {root}: Index, readFile: ReadFile): Promise<Text> {
  if (!id) return renderPage(shortRootHelp(root))

  const node = findNode(id, root)
  if (!node.id) {
    const complete = topicHelp(id, node)
    return renderPage(fitsScreen(complete) ? complete : shortTopicHelp(id, node))
  }

  const command: Command = readHelp(id, readFile)
  const globalFlags = readHelp('global-flags', readFile)
  const short = (args?: Parts[number]) => shortCommandHelp(command, globalFlags, args)
  const longestFirst = [commandHelp(command), short(argumentListing(command))]
  return renderPage(longestFirst.find(fitsScreen) ?? short())
}

const readHelp = (id: string, readFile: ReadFile) =>
  JSON.parse(readFile(`help/${id.replaceAll(':', '/')}.json`))

/** Finds `stream:add` or `stream`. In the result, only a command has an `id`. */
const findNode = (id: string, root: Node): Node =>
  id.split(':').reduce((above, name) => above.children[name]!, root)

const FIRST_STEPS: Row[] = [
  ['nats server run --jetstream', 'Run a local server, then open a second terminal'],
  ['nats help quick-start', 'Try the main commands'],
  ['nats browse', 'Look at streams, buckets and messages'],
  ['nats server doctor', 'Diagnose problems on all servers'],
  ['nats context add NAME -s URL', 'Save the connection to your own server'],
]

/** The commands and topics of the program, by their heading. */
function groupCommands(root: Node): [string, Row[]][] {
  const all = childRows(root, isListed)
  const grouped: string[] = Object.values(GROUPS).flat()
  const groups = {
    ...GROUPS,
    'More commands': all.map(([name]) => name).filter((name) => !grouped.includes(name)),
  }
  return Object.entries(groups).map(([title, names]) => [
    title,
    names.flatMap((name) => all.filter(([other]) => other === name)),
  ])
}

const rootStart = (): Parts => [
  'The NATS command line.',
  listing('Start here', FIRST_STEPS),
  section('Usage', ['nats COMMAND [flags]']),
]

function shortRootHelp(root: Node): Parts {
  const groups = groupCommands(root).filter(([, commands]) => commands.length > 0)
  return [
    ...rootStart(),
    listing(
      'Commands',
      groups.map(([title, commands]) => [title, joinNames(commands)]),
    ),
    'What each command does: nats --help    Guides: nats help guides',
  ]
}

function rootHelp(root: Node, plugins: Plugin[]): Parts {
  const widest = measureNames(childRows(root, isListed))
  return [
    ...rootStart(),
    ...groupCommands(root).map(([title, commands]) => listing(title, commands, widest)),
    listing(
      'Plugins',
      plugins.map(({name, summary, command}) => [name, summary || command]),
    ),
    section('Help', [
      'nats COMMAND --help   Show details and examples of a command',
      'nats --help-llm       Show help as Markdown for AI agents, also of a command',
      'nats help flags       Show the connection flags that all commands accept',
      'nats help guides      List the guides',
    ]),
  ]
}

const guidesHelp = (): Parts =>
  Object.entries(guideGroups).map(([title, guides]) =>
    listing(
      title,
      Object.entries(guides).map(([name, {summary}]): Row => [`nats help ${name}`, summary]),
    ),
  )

const connectionHelp = (globalFlags: Record<string, Flag>): Parts => [
  'All commands accept these flags, before or after the name of the command.',
  listing('Connection flags', Object.values(globalFlags).map(flagRow)),
  paragraph(
    'A flag wins over an environment variable. A variable wins over the selected context, and must agree with one that --context or NATS_CONTEXT names. `nats context explain` shows the values in use.',
  ),
  paragraph(
    'The location of a secret is a path, file://PATH, env://NAME, op://VAULT/ITEM/FIELD (1Password) or a data: URL. For --user, --password and --token, a path needs file://. Files are read again at each reconnect: see `nats help connections`.',
  ),
  paragraph(
    'NATS_COMPAT=go gives scripts the exit codes of the Go client, and accepts most of what that client accepts: see `nats help migrating`.',
  ),
]

const topicStart = (id: string, {summary}: Node): Parts => [
  `${summary}.`,
  section('Usage', [`nats ${toTypedCommand(id)} COMMAND …`]),
]

/** A topic without a guide of its own has that of the topic above it. */
const topicGuideLine = (id: string) => guideLine(id) ?? guideLine(id.split(':')[0]!)

const topicHelp = (id: string, topic: Node): Parts => [
  ...topicStart(id, topic),
  listing('Commands', childRows(topic, isCommand)),
  listing('Topics', childRows(topic, isTopic)),
  aliasLine(topic.aliases),
  topicGuideLine(id),
]

function shortTopicHelp(id: string, topic: Node): Parts {
  const all = childRows(topic, isListed)
  const common = COMMON_COMMANDS[id] ?? []
  const others = all.filter(([name]) => !common.includes(name))
  return [
    ...topicStart(id, topic),
    listing(
      'Common commands',
      common.flatMap((name) => all.filter(([other]) => other === name)),
    ),
    section('More commands', wrap(joinNames(others), columns() - 2)),
    `What each command does: nats ${toTypedCommand(id)} --help`,
    topicGuideLine(id),
  ]
}

const joinNames = (commands: Row[]) => commands.map(([name]) => name).join(', ')

const isCommand = ({id, hidden}: Node) => id !== undefined && !hidden
const isTopic = ({children}: Node): boolean =>
  Object.values(children).some((child) => isCommand(child) || isTopic(child))
const isListed = (node: Node) => isCommand(node) || isTopic(node)

/** These commands keep working, but `nats backup` does the same. */
const OLD_BACKUP_COMMAND = /^(stream|account):(backup|restore)$/

function childRows({children}: Node, wanted: (node: Node) => boolean): Row[] {
  const shown = Object.entries(children).filter(
    ([, child]) => wanted(child) && !OLD_BACKUP_COMMAND.test(child.id ?? ''),
  )
  return shown.map(([name, {summary}]) => [name, summary])
}
