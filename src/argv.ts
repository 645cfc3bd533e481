import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {
  type FlagShape,
  type FlagTable,
  flagTable,
  isSecretFlag,
  shownFlag,
  toTypedCommand,
} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {
  HELP_FLAGS,
  isFlagToken,
  isSwitchedOn,
  looksLikeFlag,
  readToken,
  readTokens,
  type SwitchToken,
  type Token,
} from '#core/flags/tokens.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'

/** A node with an `id` is a command, one with children is a topic; some are both. */
export type Node = {
  id?: string
  summary: string
  aliases: string[]
  hidden?: boolean
  /** `names` maps aliases to the names of children. */
  children: Record<string, Node>
  names: Record<string, string>
  /** The declarations of the flags that a topic takes before its command. */
  flags?: Record<string, FlagShape & {name: string}>
}

/**
 * Content of index.json, which scripts/build/describe.mjs writes: everything that is needed to find a
 * command.
 */
export type Index = {
  globalFlags: Record<string, FlagShape>
  root: Node
  /** The names of the pages that `help` shows. */
  guides: string[]
}

/** The meaning of a command line. `id` is the command ID of oclif: `context:add`. */
export type Request =
  | {kind: 'version'}
  | {kind: 'help'; id: string}
  /** `-h` */
  | {kind: 'short help'; id: string}
  | {kind: 'help as JSON'; id: string}
  | {kind: 'help as Markdown'; id: string}
  /** `nats help checks` */
  | {kind: 'guide'; name: string}
  | {kind: 'run'; id: string; argv: string[]}
  | {kind: 'incomplete'; id: string}
  /** `bench SUBJECT --pub 4`, the form of early Go clients; `argv` follows `bench`. */
  | {kind: 'old bench'; leading: string[]; argv: string[]}
  /** The first word is not a command. `unknown` is the error if it is not a plugin either. */
  | {kind: 'plugin'; leading: string[]; argv: string[]; unknown?: UsageError}

/** The ID of the page that `nats help flags` shows. */
export const CONNECTION_FLAGS = 'flags'
/** The ID of `nats help guides`. */
export const GUIDES = 'guides'

const RUN_PLUGIN = 'plugins:run'
const HELP_LLM = '--help-llm'
const SHORT_HELP = '-h'

/** These flags identify the old form of `bench`. */
const OLD_BENCH = ['--pub', '--sub', '--request', '--reply', '--js', '--kv']

/** The switches that are read before the flags of the command are known. */
const BUILT_IN = flagTable({
  ...HELP_FLAGS,
  json: {type: 'boolean', char: 'j'},
  version: {type: 'boolean'},
})

/**
 * The words before the arguments of a command: its names, with flags before and between them.
 */
type Start = {
  /** The command or topic; the root if there is none. */
  node: Node
  /** The ID of that command or topic; '' for the root. */
  id: string
  /** Global flags and those of topics, with their values. */
  leading: string[]
  /** The last flag after the last name. */
  lastFlag?: string
  /** The word that asks for help, if any. */
  help?: string
  /** The words that follow. */
  rest: string[]
}

/**
 * Finds the command of a command line. As in the Go client, global flags may appear anywhere,
 * those of a topic anywhere after its name, commands and topics have aliases, and `help` equals
 * `--help`.
 *
 * @throws UsageError for an unknown command of a topic, or an unknown flag before the command
 */
export function interpret(argv: string[], index: Index): Request {
  const globals = flagTable(index.globalFlags)
  const start = readStart(argv, index.root, globals)
  const {node, id, leading, help, rest} = start
  const [word] = rest

  const builtIn = id === '' ? interpretBuiltIn(argv, start, index.guides) : undefined
  if (builtIn) return builtIn

  const tokens = [...readTokens(rest, BUILT_IN)]
  const isOldBench =
    id === 'bench' &&
    !continuesSecret(start) &&
    tokens.some((token) => token.kind === 'unknown' && OLD_BENCH.includes(token.written))

  if (word !== undefined && !node.id && !isOldBench) return interpretUnknown(word, start, tokens)

  // The words after the name of a plugin are passed on, also --help.
  if (node.id === RUN_PLUGIN && !help && /^[^-]/.test(word ?? '')) {
    return {kind: 'run', id: RUN_PLUGIN, argv: [...leading, '--', ...rest]}
  }

  if (help || tokens.some((token) => asksForHelp(token, rest))) {
    return {kind: chooseHelp(argv, start), id}
  }
  if (isOldBench) return {kind: 'old bench', leading, argv: rest}
  if (node.id) return {kind: 'run', id: node.id, argv: [...leading, ...rest]}
  // Help would not say what is wrong with `server check --format connection`.
  const hasTopicFlag = [...readTokens(leading, flagTable(node.flags ?? {}))].some(isFlagToken)
  if (hasTopicFlag) throw new UnknownCommand('', start)
  if (argv.length > leading.length) return {kind: 'incomplete', id}
  return {kind: prefersShortHelp(isOutputTerminal()) ? 'short help' : 'help', id: ''}
}

/**
 * A word that is no command may name a plugin, unless it follows a topic.
 *
 * @throws UsageError if it cannot
 */
function interpretUnknown(word: string, start: Start, [first]: Token[]): Request {
  const {id, leading, help, rest} = start
  if (first && 'written' in first) throw new UnknownLeadingFlag(first.written, id)

  const unknown = new UnknownCommand(word, start)
  if (id) throw unknown
  return {kind: 'plugin', leading, argv: help ? [word, '--help'] : rest, unknown}
}

/** The form of help that a command line asks for. */
function chooseHelp(argv: string[], {leading, help, rest}: Start) {
  if (wantsJson([...leading, ...rest])) return 'help as JSON'

  const asked = argv
    .flatMap((word) => readBuiltIn([word]))
    .flatMap(({written, isOn}) => (isOn ? written : []))
  if (asked.includes(HELP_LLM)) return 'help as Markdown'
  return help === 'help' || asked.includes('--help') ? 'help' : 'short help'
}

/** Whether help that nobody asked for must fit the screen. */
export const prefersShortHelp = (isTerminal: boolean) => isTerminal && !followsGoClient()

/** A command line as one for a plugin: the global flags, and the words from its name on. */
export function readAsPlugin(argv: string[], index: Index): {leading: string[]; argv: string[]} {
  const root = {...index.root, children: {}, names: {}}
  const {leading, help, rest} = readStart(argv, root, flagTable(index.globalFlags))
  return {leading, argv: help ? [] : rest}
}

/** Recognizes `--version`, `help flags` and `help GUIDE`, which are not commands. */
function interpretBuiltIn(argv: string[], start: Start, guides: string[]): Request | undefined {
  const {leading, help, rest} = start
  const [word] = rest
  if (isSwitchedOn(readBuiltIn(rest.slice(0, 1)), 'version')) return {kind: 'version'}
  if (!help || word === undefined) return undefined

  if (word === 'flags') {
    return wantsJson(argv) ? {kind: 'help as JSON', id: ''} : {kind: 'help', id: CONNECTION_FLAGS}
  }

  if (word === GUIDES) return {kind: 'help', id: GUIDES}
  if (!guides.includes(word)) return undefined
  if (rest.length > 1 || wantsJson(leading)) {
    throw new UsageError(`the guide ${word} takes no arguments or flags`, `run: nats help ${word}`)
  }
  return {kind: 'guide', name: word}
}

/** Reads words until one belongs to the command, or is unknown. */
function readStart(argv: string[], root: Node, globals: FlagTable): Start {
  let start: Start = {node: root, id: '', leading: [], rest: argv}
  for (;;) {
    const next = readBuiltInWord(start) ?? readFlag(start, globals) ?? readName(start)
    if (!next) return start
    start = next
  }
}

/** Reads `help`, or a switch of `BUILT_IN`. */
function readBuiltInWord(start: Start): Start | undefined {
  const {node, id, leading} = start
  const [word = '', ...rest] = start.rest
  if (word === 'help' && id === '') return {...start, help: word, rest}

  const [token] = readBuiltIn([word])
  if (!token) return undefined

  const {name} = token.flag
  if (name === 'json') {
    return node.id ? undefined : {...start, leading: [...leading, word], lastFlag: name, rest}
  }
  if (name === 'version' && (token.isOn || id !== '')) return undefined
  return token.isOn ? {...start, help: token.written, rest} : {...start, rest}
}

/** Reads a global flag or one of the topic, with its value. */
function readFlag(start: Start, globals: FlagTable): Start | undefined {
  const {node, id, leading, rest} = start
  const flags = node.flags ? new Map([...globals, ...flagTable(node.flags)]) : globals
  const token = readToken(rest, flags)
  // The remaining words are arguments: `nats context -- -`.
  if (token.kind === '--' && !node.id) return {...start, rest: rest.slice(1)}
  if (!isFlagToken(token)) return undefined

  // In `-as URL`, the last letter takes the value.
  const tokens = [...readTokens(rest.slice(0, 2), flags)].filter(isFlagToken)
  const {flag, end} = tokens.findLast(({at}) => at === 0) ?? token
  if (rest.length < end) {
    const page = node.flags?.[flag.name] ? `${toTypedCommand(id)} COMMAND --help` : 'help flags'
    throw new UsageError(`--${flag.name} needs a value`, `see: nats ${page}`)
  }

  return {
    ...start,
    leading: [...leading, ...rest.slice(0, end)],
    lastFlag: flag.name,
    rest: rest.slice(end),
  }
}

/** Reads the name of a topic or command. */
function readName(start: Start): Start | undefined {
  const {node, id} = start
  const [word = '', ...rest] = start.rest

  // `nats errors 10065` is `nats errors lookup 10065`.
  if (id === 'errors' && /^\d+$/.test(word)) {
    return {...start, node: node.children.lookup!, id: 'errors:lookup'}
  }

  // `nats auth jwt decode` is `nats auth jwt`.
  if (id === 'auth:jwt' && /^(decode|de|d)$/.test(word)) return {...start, rest}

  const name = own(node.names, word) ?? word
  const child = own(node.children, name)
  return (
    child && {...start, node: child, id: id ? `${id}:${name}` : name, lastFlag: undefined, rest}
  )
}

/** Whether a token is a switch that has its word to itself. Others may be values: `-high`. */
const isWholeSwitch = (token: Token, argv: string[]): token is SwitchToken =>
  token.kind === 'switch' && token.rest === undefined && argv[token.at]!.startsWith(token.written)

const readBuiltIn = (argv: string[]) =>
  [...readTokens(argv, BUILT_IN)].filter((token) => isWholeSwitch(token, argv))

export const wantsJson = (argv: string[]) => isSwitchedOn(readBuiltIn(argv), 'json')

/** Whether a word is --json, on or off. */
export const isJson = (word: string) => readBuiltIn([word])[0]?.flag.name === 'json'

/**
 * After arguments, -h asks for help only as the last word. Before a value it is rather a mistake
 * for -H, which must fail, and after a flag it can be the value of that.
 */
function asksForHelp(token: Token, rest: string[]): boolean {
  if (!isWholeSwitch(token, rest) || !token.isOn || !(token.flag.name in HELP_FLAGS)) return false
  if (token.written !== SHORT_HELP) return true
  return token.end === rest.length && !looksLikeFlag(rest.at(-2) ?? '')
}

/**
 * Whether the next word may be the rest of a secret that contains a space but is not in quotes. It
 * must not be taken for the subject of a benchmark, because that is printed.
 */
const continuesSecret = ({lastFlag = '', rest: [word = '']}: Start) =>
  isSecretFlag(lastFlag) &&
  (['user', 'password', 'token', 'seed', 'jwt'].includes(lastFlag) || word.includes('@'))

/** Ignores inherited properties such as `constructor`. */
export function own<T>(table: Record<string, T>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** main.ts replaces the hint if it finds a similar command. That code is loaded only then. */
export class UnknownCommand extends UsageError {
  /** Empty if the line ends without a command. */
  readonly word: string
  readonly topic: Node
  /** The ID of that topic; '' for the root. */
  readonly id: string
  /** The words after it. */
  readonly following: string[]
  /** Whether it may be part of a secret. */
  readonly isSecret: boolean
  /** Whether it follows `help`, so that it may be a guide. */
  readonly isHelp: boolean

  constructor(word: string, {node, id, help, rest, lastFlag = ''}: Start) {
    // The word may be part of a secret that contains a space, and must not be printed.
    const secret = rest.length > 0 && isSecretFlag(lastFlag)
    const prefix = id ? `${toTypedCommand(id)} ` : ''
    const hint = secret ? 'a value with spaces must be in quotes' : `see: nats ${prefix}--help`
    const unknown = `unknown command ${secret ? 'after the flags' : quote(prefix + word)}`
    super(rest.length > 0 ? unknown : `${prefix}needs a command after its flags`, hint)
    this.word = word
    this.topic = node
    this.id = id
    this.following = rest.slice(1)
    this.isSecret = secret
    this.isHelp = help === 'help' && id === ''
  }
}

/** As for an unknown command, main.ts looks for a better hint. */
export class UnknownLeadingFlag extends UsageError {
  readonly flag: string
  /** The ID of the topic before it; '' for the root. */
  readonly id: string

  constructor(flag: string, topic: string) {
    super(
      `unknown flag '${shownFlag(flag)}'${topic ? ` before a command of ${toTypedCommand(topic)}` : ''}`,
      'put the flags of a command after its name',
    )
    this.flag = flag
    this.id = topic
  }
}
