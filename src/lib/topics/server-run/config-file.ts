// Reads a configuration of nats-server as its package `conf` does. It accepts more than the server,
// which reports mistakes itself.
import {statSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {readWhole} from '#core/os/files.ts'

/** A whole file, or a part of it in braces. */
export type Block = {
  /** The last value of each key, with variables resolved. */
  values: Map<string, Value>
  /** The entries as they are written, with those of included files. */
  lines: string[]
}

/** Numbers and booleans are text, too. Lists and unknown variables have no value. */
export type Value = string | Block | undefined

/** The process that a configuration is meant for. It may have another working folder or root. */
export type Origin = {
  /** The environment variables of the server. */
  env: NodeJS.ProcessEnv
  /** Where this process finds a path of the server. */
  locate(path: string): string
}

/** White space, separators, and comments that begin with `#` or `//`. */
const BETWEEN_ENTRIES = /(?:[\s,;]|(?:#|\/\/)[^\r\n]*)*/y
const INCLUDE = /include[ \t]+("[^"]*"|'[^']*'|[^\s;}]+)/iy
const KEY = /("[^"]*"|'[^']*'|[^\s:=]+)\s*[:=]?\s*/y
/** Text in double or single quotes, in parentheses up to a line with only `)`, or a bare word. */
const TEXT = /("(?:\\.|[^"\\])*"|'[^']*'|\(.*?\n\)(?=\n|$)|[^ \t\r\n,;\]}]+)/sy
const ESCAPED: Record<string, string> = {t: '\t', n: '\n', r: '\r'}
/** Ends files that include each other. */
const MAX_INCLUDE_DEPTH = 20

/** @throws Error if a file cannot be read, or is not a configuration */
export function readConfig(file: string, origin: Origin, depth = 0): Block {
  const path = origin.locate(file)
  // Reading a pipe would leave nothing for the server.
  if (!statSync(path).isFile()) throw new Error(`${file} is not a regular file`)
  if (depth > MAX_INCLUDE_DEPTH) throw new Error(`${file} includes itself`)

  const include = (name: string) => readConfig(join(dirname(file), name), origin, depth + 1)
  return new Parser(readWhole(path).toString(), origin.env, include).readBlock([])
}

class Parser {
  private at = 0
  private readonly text: string
  private readonly env: Origin['env']
  private readonly include: (name: string) => Block

  constructor(text: string, env: Origin['env'], include: (name: string) => Block) {
    this.text = text
    this.env = env
    this.include = include
  }

  /** @param outer the blocks around this one, the nearest first */
  readBlock(outer: Block[]): Block {
    const block: Block = {values: new Map(), lines: []}
    const isTop = outer.length === 0
    for (;;) {
      this.take(BETWEEN_ENTRIES)
      if (isTop ? this.at === this.text.length : this.take(/}/y)) return block
      // A whole file can be in braces, as in JSON.
      if (isTop && this.take(/[{}]/y)) continue
      this.readEntry(block, outer)
    }
  }

  private readEntry(block: Block, outer: Block[]): void {
    const name = this.take(INCLUDE)
    if (name) {
      const {values, lines} = this.include(unquote(name))
      for (const [key, value] of values) block.values.set(key, value)
      block.lines.push(...lines)
    } else {
      const key = this.need(KEY)
      const {value, source} = this.readValue([block, ...outer])
      block.values.set(unquote(key), value)
      block.lines.push(`${key}: ${source}`)
    }
  }

  /** `source` is the value in the syntax of the file, with its quotes and unresolved variables. */
  private readValue(scopes: Block[]): {value?: Value; source: string} {
    if (this.take(/{/y)) {
      const value = this.readBlock(scopes)
      return {value, source: renderBlock(value.lines)}
    }
    if (this.take(/\[/y)) return {source: this.readList(scopes)}

    const source = this.need(TEXT)
    const value = source.startsWith('$') ? this.lookUp(source.slice(1), scopes) : decode(source)
    return {value, source}
  }

  private readList(scopes: Block[]): string {
    const items: string[] = []
    for (;;) {
      this.take(BETWEEN_ENTRIES)
      if (this.take(/]/y)) return `[\n${items.join('\n')}\n]`
      items.push(this.readValue(scopes).source)
    }
  }

  private lookUp(name: string, scopes: Block[]): Value {
    const scope = scopes.find(({values}) => values.has(name))
    if (scope) return scope.values.get(name)

    // The text of an environment variable is parsed like a value in a file. The variable itself is
    // left out, so that one that refers to itself does not recurse forever.
    const {[name]: text, ...others} = this.env
    if (!text) return text
    return new Parser(`value: ${text}`, others, this.include).readBlock([]).values.get('value')
  }

  /** Consumes a match at the current position. Returns its first group, or else all of it. */
  private take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at
    const match = pattern.exec(this.text)
    if (match) this.at = pattern.lastIndex
    return match?.[1] ?? match?.[0]
  }

  private need(pattern: RegExp): string {
    const text = this.take(pattern)
    if (text === undefined) throw new Error('its syntax is not understood')
    return text
  }
}

export const renderBlock = (lines: string[]): string => `{\n${lines.join('\n')}\n}`

export const renderText = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`

const unquote = (text: string): string => (/^["']/.test(text) ? text.slice(1, -1) : text)

/** Removes quotes. Unless they are single ones, it resolves escapes such as `\n` and `\xc3\xa4`. */
function decode(source: string): string {
  if (source.startsWith("'")) return unquote(source)
  return unquote(source).replace(/(?:\\x\w\w)+|\\(.)/gs, (bytes, letter?: string) =>
    letter
      ? (ESCAPED[letter] ?? letter)
      : Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString(),
  )
}
