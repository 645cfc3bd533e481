import {execFile} from 'node:child_process'
import {mkdir, readdir, rm, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {describeBuild, describeImpact, showsDefault, splitByGroup} from './program.mjs'
import {bold, code, italic, list, page, prose, references, subsection} from './roff.mjs'

const VARIABLES = [
  [
    'NATS_SERVER_BIN, NATS_SERVER_INSTALL',
    'The nats-server to run, and 1 to install a missing one: see nats-server-run(1)',
  ],
  [
    'NATS_SERVER_CACHE, NATS_SERVER_RELEASES',
    'Where servers are installed, and from: see nats-server-install(1)',
  ],
  ['NATS_READ_ONLY', '1 refuses commands that write or delete'],
  ['NATS_COMPAT', 'go gives scripts the exit codes of the Go client: see nats help migrating'],
  ['VISUAL, EDITOR', 'The editor for configurations, contexts and values'],
  ['NO_COLOR, FORCE_COLOR', 'Turn colours off, or on where the output is no terminal'],
  ['XDG_CONFIG_HOME, XDG_CACHE_HOME', 'Folders to use instead of ~/.config and ~/.cache'],
]
const FILES = [
  ['~/.config/nats/context/NAME.json', 'Saved contexts, shared with the Go client'],
  ['~/.config/nats/context.txt', 'The name of the selected context'],
  ['~/.cache/nats/', 'Installed servers, and compiled code; it can be deleted'],
]

/**
 * Writes the man pages: nats(1), and one for each topic and command.
 *
 * @param build the folder of a build
 */
export async function writeManPages(root, build) {
  const folder = join(root, 'man')
  const pages = makePages(describeBuild(build), await dateOf(root))
  await mkdir(folder, {recursive: true})
  for (const name of await readdir(folder)) if (!pages.has(name)) await rm(join(folder, name))
  await Promise.all([...pages].map(([name, text]) => writeFile(join(folder, name), text)))
}

/** The date of the last commit, which makes the pages reproducible. */
async function dateOf(root) {
  const commit = () => promisify(execFile)('git', ['log', '-1', '--format=%ct'], {cwd: root})
  const seconds = process.env.SOURCE_DATE_EPOCH ?? (await commit().catch(() => ({}))).stdout
  return (seconds ? new Date(Number(seconds) * 1000) : new Date()).toISOString().slice(0, 10)
}

function makePages(program, date) {
  const {version, topics, commands} = program
  const source = `nats ${version}`
  const pages = new Map([
    [
      'nats.1',
      page({names: ['nats'], summary: 'the NATS command line', source, date}, main(program)),
    ],
  ])

  const add = (node, sections) => {
    const names = [node.name, ...(node.aliases ?? [])].map(titleOf)
    pages.set(`${names[0]}.1`, page({names, summary: node.summary, source, date}, sections))
  }

  for (const topic of topics) add(topic, topicSections(topic, commands))
  for (const command of commands) add(command, commandSections(command, topics))
  return pages
}

const titleOf = (name) => `nats-${name.replaceAll(' ', '-')}`

const main = ({flags, topics, commands, exit_codes}) => [
  ['SYNOPSIS', `${bold('nats')} [${italic('flags')}] ${italic('COMMAND')} ${italic('…')}`],
  [
    'DESCRIPTION',
    prose(
      'Publishes and receives messages, manages streams, consumers, buckets and contexts, and runs servers for testing. Each command ' +
        'has its own page, such as nats-stream-add(1), and `--help`.\n\n' +
        'A setting without a flag comes from its environment variable, then from the context, then from the default; ' +
        '`nats context explain` shows the source of each one.\n\n`nats help --json` describes all commands for programs.',
    ),
  ],
  [
    'COMMANDS',
    summaries([
      ...commands.filter(({name}) => !name.includes(' ')),
      ...topics.filter(({name}) => !name.includes(' ')),
    ]),
  ],
  ['OPTIONS', `Every command takes these, before or after its name.\n${options(flags)}`],
  ['EXIT STATUS', list(exitCodes(exit_codes))],
  [
    'ENVIRONMENT',
    list([
      ...flags.filter(({env}) => env).map(({env, name}) => [bold(env), `The same as --${name}`]),
      ...VARIABLES.map(([names, text]) => [bold(names), text]),
    ]),
  ],
  ['FILES', list(FILES.map(([path, text]) => [italic(path), text]))],
]

/** Several codes may have the same meaning. */
const exitCodes = (codes) =>
  [...new Set(codes.map(({meaning}) => meaning))].map((meaning) => {
    const same = codes.filter((code) => code.meaning === meaning)
    return [bold(same.map(({code}) => code).join(', ')), meaning]
  })

const topicSections = ({name}, commands) => [
  ['SYNOPSIS', `${bold(`nats ${name}`)} ${italic('COMMAND')} ${italic('…')}`],
  ['COMMANDS', summaries(commands.filter((command) => command.name.startsWith(`${name} `)))],
  ['SEE ALSO', references(['nats'])],
]

const commandSections = (
  {name, usage, summary, description = `${summary}.`, examples, ...command},
  topics,
) => [
  [
    'SYNOPSIS',
    `${bold(`nats ${name}`)}${usage.slice(`nats ${name}`.length).replaceAll(/[^ [\]]+/g, italic)}`,
  ],
  ['DESCRIPTION', prose(`${description}\n\n${describeImpact(command)}`)],
  [
    'ARGUMENTS',
    list(command.arguments.map((arg) => [italic(arg.name.toUpperCase()), withDefault(arg)])),
  ],
  [
    'OPTIONS',
    `${groupedOptions(command.flags)}\n.PP\n${prose('The flags to connect with (--server, --context, --creds, …) are in nats(1).')}`,
  ],
  ['EXIT STATUS', prose('0 when it is done; nats(1) has the other codes.')],
  ['EXAMPLES', code(examples)],
  [
    'SEE ALSO',
    references([
      'nats',
      ...topics
        .filter((topic) => name.startsWith(`${topic.name} `))
        .map((topic) => titleOf(topic.name)),
    ]),
  ],
]

const summaries = (nodes) =>
  list(nodes.map(({name, summary}) => [`${bold(titleOf(name))}(1)`, summary]))

const groupedOptions = (flags) =>
  splitByGroup(flags)
    .map(([title, group]) => (title ? subsection(title, options(group)) : options(group)))
    .join('\n')

const options = (flags) =>
  list(
    flags.map((flag) => {
      const {name, char, negatable, value, values = value ? [value] : []} = flag
      const names = [
        ...(char ? [`-${char}`] : []),
        `--${negatable ? '[no-]' : ''}${name}`,
        ...(flag.aliases ?? []).map((alias) => `--${alias}`),
      ]
      return [
        `${names.map(bold).join(', ')} ${values.map(italic).join('|')}`.trimEnd(),
        withDefault(flag),
      ]
    }),
  )

/** Defaults of boolean flags are part of the description. */
const withDefault = ({type, default: value, description}) =>
  !showsDefault(type, value) ? description : `${description} (default ${value})`
