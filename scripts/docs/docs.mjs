// Writes docs/commands/ from `nats help --json` and the types of the commands: an index, a page for
// each topic and for each command without one, the global flags, and the JSON objects that several
// commands print.
import {mkdir, realpath, rm, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {findGuide, guides} from '../../src/help/guides.ts'
import {jsonTables} from './json-tables.mjs'
import {describeBuild, describeImpact, markUp, showsDefault, splitByGroup} from './program.mjs'

const root = join(import.meta.dirname, '..', '..')
const folder = join(root, 'docs', 'commands')
const CONNECTION = '[connection flags](connection-flags.md)'

async function makePages() {
  const {topics, commands, flags} = describeBuild(
    join(await realpath(join(root, 'dist', 'commands')), '..'),
  )
  const names = [...new Set(commands.map(({name}) => name.split(' ', 1)[0]))]
  const parts = names.map((name) => {
    const within = (node) => `${node.name} `.startsWith(`${name} `)
    return {name, topics: topics.filter(within), commands: commands.filter(within)}
  })

  return {
    'README.md': indexPage(parts),
    'connection-flags.md': connectionPage(flags),
    'json-objects.md': jsonPage(),
    ...Object.fromEntries(parts.map((part) => [`${part.name}.md`, page(part)])),
  }
}

const indexPage = (parts) =>
  lines(
    '# Commands',
    `The help of all commands, as \`nats COMMAND --help\` shows it. Every command also accepts the ${CONNECTION}.`,
    ...parts.flatMap(({name, topics: [topic], commands}) => [
      `## [nats ${name}](${name}.md)`,
      sentence((topic ?? commands[0]).summary),
      topic && commandTable(commands, `${name}.md`),
    ]),
  )

const connectionPage = (flags) =>
  lines(
    '# Connection flags',
    'Every command accepts these flags, before or after its name. A setting without a flag comes from its environment variable, ' +
      'then from the context, then from the default; `nats context explain` shows the source of each one.',
    flagTable(flags),
    '[Connecting and contexts](../guides/connecting.md#secrets) lists the locations that all secrets take.',
    '[All commands](README.md)',
  )

const jsonPage = () =>
  lines(
    '# JSON objects',
    'These objects are part of the `--json` output of several commands. A `?` marks fields that may be absent. Servers may add fields.',
    ...json.sharedObjects(),
    '[All commands](README.md)',
  )

const page = ({name, topics, commands}) =>
  lines(
    `# nats ${name}`,
    guideLine(name),
    ...(topics.length > 0
      ? [
          sentence(topics[0].summary),
          ...topics.map(aliasLine),
          commandTable(commands, ''),
          ...commands.flatMap((command) => [`## nats ${command.name}`, ...commandParts(command)]),
        ]
      : commandParts(commands[0])),
    `Every command also accepts the ${CONNECTION}. [All commands](README.md)`,
  )

function guideLine(topic) {
  const guide = guides[findGuide(topic)]
  return guide && `Guide: [${guide.summary}](../${guide.page})`
}

const commandParts = (command) => [
  sentence(command.summary),
  shell([command.usage]),
  'Examples:',
  shell(command.examples),
  command.description && prose(command.description),
  prose(describeImpact(command)),
  table(
    ['Argument', 'Meaning'],
    command.arguments.map((arg) => [
      code(arg.name.toUpperCase()),
      prose(arg.description) + fallback(arg),
    ]),
  ),
  ...splitByGroup(command.flags).flatMap(([title, flags]) => [
    title && `**${title}**`,
    flagTable(flags),
  ]),
  ...json.outputOf(command.name.replaceAll(' ', ':')),
  aliasLine(command),
]

const flagTable = (flags) =>
  table(
    ['Flag', 'Value', 'Meaning'],
    flags.map((flag) => {
      const {
        name,
        char,
        negatable,
        value,
        values = value ? [value] : [],
        description,
        aliases = [],
      } = flag

      const names = [...(char ? [`-${char}`] : []), `--${negatable ? '[no-]' : ''}${name}`]
      const also = aliases.length > 0 ? `; also ${codes(aliases.map((alias) => `--${alias}`))}` : ''
      return [codes(names), codes(values), prose(description) + fallback(flag) + also]
    }),
  )

/** Defaults with spaces are text. Those of boolean flags are part of the description. */
const fallback = ({type, default: value}) =>
  !showsDefault(type, value) ? '' : ` (default ${/ /.test(value) ? prose(value) : code(value)})`

const commandTable = (commands, page) =>
  table(
    ['Command', 'Summary'],
    commands.map(({name, summary}) => [
      `[nats ${name}](${page}#nats-${name.replaceAll(' ', '-')})`,
      prose(summary),
    ]),
  )

const aliasLine = ({name, aliases}) =>
  aliases &&
  `${code(`nats ${name}`)} is also known as ${codes(aliases.map((alias) => `nats ${alias}`))}.`

const lines = (...parts) => `${parts.filter(Boolean).join('\n\n')}\n`
const shell = (commands) => `\`\`\`sh\n${commands.join('\n')}\n\`\`\``
const sentence = (summary) => `${prose(summary)}.`
const code = (text) => `\`${text}\``
const codes = (texts) => texts.map(code).join(', ')

/** Escapes text for Markdown. */
const prose = (text) =>
  markUp(text, code, (plain) => plain.replaceAll(/[\\*<~]|(?<!\w)_|_(?!\w)|\](?=[([])/g, '\\$&'))

/** A | ends a table cell, even within code. */
function table(titles, rows) {
  const line = (cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return (
    rows.length > 0 && [line(titles), line(titles.map(() => '---')), ...rows.map(line)].join('\n')
  )
}

let json

/** @param outputs as `describeOutputs` returns them */
export async function writeDocs(outputs) {
  json = jsonTables(outputs, {page: 'json-objects.md', table, prose})
  const pages = await makePages()
  await rm(folder, {recursive: true, force: true})
  await mkdir(folder, {recursive: true})
  for (const [name, text] of Object.entries(pages)) await writeFile(join(folder, name), text)
}
