import {sanitize} from '#core/output/sanitize.ts'
import {endOutput, write} from '#core/output/stdout.ts'
import {listPlugins} from '#topics/plugins/find.ts'
import {CONNECTION_FLAGS, GUIDES} from '../argv.ts'
import {guides} from '../help/guides.ts'
import {findNameKind, type NameQuery} from './kinds.ts'
import {type CommandLine, readLine} from './line.ts'
import type {names} from './names.ts'
import {type Candidate, shells} from './shells.ts'

/** Reads a file of the build: `help/publish.json`. */
type ReadFile = (name: string) => string

/** Maximum number of candidates that are shown. */
const MAX_CANDIDATES = 1000

/** What `nats help` shows besides commands. */
const HELP_PAGES: Candidate[] = [
  {value: CONNECTION_FLAGS, about: 'Show the connection flags'},
  {value: GUIDES, about: 'List the guides'},
  ...Object.entries(guides).map(([value, {summary: about}]) => ({value, about})),
]

/**
 * Runs `nats __complete SHELL …` for the script of a shell. It prints `files`, `folders` or
 * `names`, followed by the names, one on each line. `nats --completion-bash WORD…` is the same for
 * the scripts of the Go client.
 *
 * @throws any error; the caller must not print it into the user's command line
 */
export async function complete(
  [entry, ...args]: string[],
  readFile: ReadFile,
  findNames: typeof names,
): Promise<void> {
  const lines =
    entry === '__complete'
      ? await forShell(args, readFile, findNames)
      : await forGoClient(args, readFile, findNames)
  write(lines.map((line) => `${line}\n`).join(''))
  await endOutput()
}

async function forShell(
  [shell = '', ...args]: string[],
  readFile: ReadFile,
  findNames: typeof names,
): Promise<string[]> {
  if (!Object.hasOwn(shells, shell)) return []
  const request = shells[shell]!.read(args)
  if (request === 'files') return [request]
  const found = await findCandidates(request.words, readFile, findNames)
  if (!Array.isArray(found)) return [found]
  return ['names', ...found.flatMap((candidate) => request.print(candidate) ?? [])]
}

/**
 * Returns only names without special characters: the script passes them to `compgen -W`, which runs
 * commands in `$()`.
 */
async function forGoClient(
  args: string[],
  readFile: ReadFile,
  findNames: typeof names,
): Promise<string[]> {
  // The zsh script passes the program's name too.
  const found = await findCandidates(args[0] === 'nats' ? args.slice(1) : args, readFile, findNames)
  const values = Array.isArray(found) ? found.map(({value}) => value) : []
  return values.filter((value) => /^[\w.:@%+,/=-]+$/.test(value))
}

/**
 * Finds the candidates for the last word of a command line.
 *
 * @param words the words after the program's name
 * @param findNames returns names from servers and configuration
 * @returns `files` or `folders` if the shell completes them itself
 */
export async function findCandidates(
  words: string[],
  readFile: ReadFile,
  findNames: (question: NameQuery) => Promise<Candidate[]>,
): Promise<Candidate[] | 'files' | 'folders'> {
  const readJson = (name: string) => JSON.parse(readFile(`${name}.json`))
  const {root} = readJson('index')
  const line = readLine(words, root, (name) => readJson(`help/${name}`))
  const {node, given, word, lead, declared} = line
  if (line.isFlag) return select(suggestFlags(line), word)

  const plugins = node === root ? listPlugins(root) : []
  // Only the plugin knows its arguments.
  if (!line.isCommand && plugins.some(({name}) => words.includes(name))) return 'files'

  const extras = [
    ...plugins.map(({name, summary, command}) => ({value: name, about: summary || command})),
    ...(line.isHelp && node === root ? HELP_PAGES : []),
  ]
  const commands = line.isCommand ? suggestCommands(line, extras) : []
  if (!declared) {
    // After the last argument of a command, flags are offered even before a dash is typed.
    const takesOnlyFlags = line.command && commands.length === 0
    return select(takesOnlyFlags && !word ? suggestFlags(line) : commands, word)
  }
  if (declared.options) return select(declared.options, word, lead)

  const {name, helpValue} = declared
  const kind = findNameKind(node.id, name, helpValue)
  if (kind === 'file') return 'files'
  if (kind === 'folder') return 'folders'
  // A path begins with `/`, `./`, `../` or `~/`, or the same with a backslash.
  const isPath = /^(\.\.?|~)?[/\\]/.test(word)
  if (isPath && kind !== 'key' && kind !== 'object') return 'files'
  if (kind === 'topic') return select(suggestCommands({...line, node: root}, []), word)
  if (!kind || kind === 'new') return select(commands, word)

  const found = await findNames({kind, word, given})
  // A name that starts with a dash would be read as a flag.
  const offered = found.filter(({value}) => !given[name]?.includes(value) && !value.startsWith('-'))
  return select([...commands, ...offered], word, lead)
}

/** Commands and topics that can follow, and `extras`; aliases only if no name matches. */
function suggestCommands({node, word}: CommandLine, extras: Candidate[]): Candidate[] {
  const shown = Object.entries(node.children).filter(([, {hidden}]) => !hidden)
  const named = [...shown.map(([value, {summary: about}]) => ({value, about})), ...extras]
  if (matching(named, word).length > 0) return named
  return shown.flatMap(([, {aliases, summary: about}]) => aliases.map((value) => ({value, about})))
}

/** Flags that can still be given. `--no-…` is offered after `--n`. */
function suggestFlags({flags, given, word, command}: CommandLine): Candidate[] {
  // A contradiction can name `no-ack`, which `given` has as `--ack` with the value false.
  const isGiven = (name: string) =>
    given[`--${name}`]?.some((value) => value !== false) ||
    given[`--${name.replace(/^no-/, '')}`]?.includes(false)
  const pairs = (command?.contradictions ?? []).flatMap(Object.entries) as [string, string[]][]
  const excluded = pairs.flatMap(([flag, others]) => [
    ...(isGiven(flag) ? others : []),
    ...(others.some(isGiven) ? [flag] : []),
  ])
  const available = flags.filter(
    ({name, hidden, multiple}) =>
      !hidden && !excluded.includes(name) && (multiple || !given[`--${name}`]),
  )
  const named = available.flatMap(({name, allowNo, summary: about}) => [
    {value: `--${name}`, about},
    ...(allowNo && word.startsWith('--n') ? [{value: `--no-${name}`, about}] : []),
  ])
  return [...named, {value: '--help', about: 'Show help'}]
}

/**
 * The candidates that match and can be shown safely.
 *
 * @param lead text before the value in the same word
 */
function select(candidates: (Candidate | string)[], word: string, lead = ''): Candidate[] {
  const all = candidates.map((candidate) =>
    typeof candidate === 'string' ? {value: candidate} : candidate,
  )
  const isSafe = ({value}: Candidate) =>
    value !== '' && !/[\t\n]/.test(value) && sanitize(value) === value
  return shorten(matching(all.filter(isSafe), word)).map(({value, about}) => ({
    value: lead + value,
    about: about && sanitize(about.replace(/\s+/g, ' ')),
  }))
}

/** The candidates that start with the word, ignoring case if there are none. */
function matching(candidates: Candidate[], word: string): Candidate[] {
  const exact = candidates.filter(({value}) => value.startsWith(word))
  if (exact.length > 0) return exact
  return candidates.filter(({value}) => value.toLowerCase().startsWith(word.toLowerCase()))
}

/**
 * Shortens a long list. The last candidate in sorted order stays, so that the prefix that all have
 * in common is the same as in the whole list.
 */
function shorten(candidates: Candidate[]): Candidate[] {
  if (candidates.length <= MAX_CANDIDATES) return candidates
  const sorted = candidates.sort((a, b) => (a.value < b.value ? -1 : 1))
  return [...sorted.slice(0, MAX_CANDIDATES - 1), ...sorted.slice(-1)]
}
