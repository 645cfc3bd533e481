import {UsageError} from '#core/base/errors.ts'
import {flagTable, shownFlag} from '#core/base/flag-words.ts'
import {isSecretName, MASK, maskSecrets, maskServerUrls} from '#core/base/secrets.ts'
import {quoteForShell} from '#core/base/text.ts'
import {type Context, emptyContext, READ_ONLY} from '#core/connection/context-store/context.ts'
import {
  contextInUse,
  findContext,
  type SavedContext,
  selectedContextName,
  variablesToKeepContext,
} from '#core/connection/context-store/store.ts'
import {namesPipe} from '#core/connection/login/embed.ts'
import {resolveSettings, type Settings, textSettings} from '#core/connection/settings/settings.ts'
import {nameServer} from '#core/connection/settings/target.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {
  hasStrayValue,
  isFlagToken,
  looksLikeFlag,
  readTokens,
  toTypedWords,
} from '#core/flags/tokens.ts'
import {readTextIfExists} from '#core/os/files.ts'

const FLAGS = flagTable(globalFlags)

type Variables = {[name: string]: string | undefined}

/** The variable of a flag, and its key in a context. */
const findSettingNames = (flag: string): {env?: string; key?: string} =>
  flag === 'tlsfirst'
    ? {key: 'tls_first'}
    : ((textSettings as {[flag: string]: object})[flag] ?? {})

/** Settings that belong to a context, and must not be mixed with those of another one. */
const contextFlags = Object.keys(globalFlags).filter(
  (flag) => findSettingNames(flag).key && flag !== 'colors',
)

/** A flag as it was written, and its value. */
type GivenFlag = {written: string; value: string | boolean}

/**
 * The settings of a shell: global flags for all commands, and the context as it was when the shell
 * began or `use` named it. The context is kept in the environment of this process, where commands,
 * completion and other programs find it.
 */
export class ShellSettings {
  /** Global flags by their names. */
  private flags: Map<string, GivenFlag>
  /** The selected context and the file of the one in use, when they were last read. */
  private seen: {selected?: string; text?: string}

  /** @throws any error of the context in use */
  constructor(words: string[]) {
    this.flags = readFlags(words)
    const name = getContextName(this.flags)
    setVariables(
      variablesToKeepContext(
        contextInUse({context: name, 'no-context': this.flags.has('no-context')}),
      ),
    )
    this.seen = this.readState()
  }

  private readState() {
    const {path} = this.context ?? {}
    return {selected: selectedContextName(), text: path ? readTextIfExists(path) : undefined}
  }

  /** Describes changes of contexts since the last call. They do not apply to this shell. */
  ignoredChanges(): string[] {
    const {seen, context} = this
    const {selected, text} = this.readState()
    this.seen = {selected, text}

    const changes: string[] = []
    if (selected !== seen.selected && selected !== undefined && selected !== context?.name) {
      changes.push(
        `context "${selected}" is selected now, but not in this shell: to use it, type \`use ${selected}\``,
      )
    }

    if (context && text !== seen.text) {
      changes.push(
        text === undefined
          ? `context "${context.name}" was removed; this shell continues with its settings`
          : `context "${context.name}" was changed; to apply that to this shell, type \`use ${context.name}\``,
      )
    }

    return changes
  }

  get context(): SavedContext | undefined {
    return contextInUse({})
  }

  /** The name of the context or the address of the server, and whether it is read-only. */
  get place(): string {
    const settings = this.resolve()
    return nameServer(settings) + (settings.readOnly ? READ_ONLY : '')
  }

  /** @throws UsageError for an invalid setting */
  private resolve(): Settings {
    const given = [...this.flags].map(([name, {value}]) => [name, value])
    return resolveSettings(Object.fromEntries(given), process.env, this.context)
  }

  /**
   * Uses only the settings of a context.
   *
   * @throws NotFoundError (3), UsageError for an invalid setting
   */
  use(name: string): void {
    const saved = findContext(name)
    this.change(() => {
      setVariables(variablesToKeepContext(saved))
      for (const flag of [...contextFlags, 'no-context']) {
        this.flags.delete(flag)
        delete process.env[findSettingNames(flag).env ?? '']
      }
      this.flags.set('context', {written: '--context', value: name})
    })
    this.seen = this.readState()
  }

  /**
   * Adds flags.
   *
   * @throws UsageError for an invalid one; then nothing is changed
   */
  set(words: string[]): void {
    const added = readFlags(words)
    this.change(() => {
      const name = getContextName(added)
      if (name !== undefined) this.use(name)
      if (added.get('no-context')?.value) {
        setVariables(variablesToKeepContext(undefined))
        this.flags.delete('context')
      }
      for (const [flag, given] of added) this.flags.set(flag, given)
    })
  }

  /**
   * Removes flags, which are named with or without dashes.
   *
   * @throws UsageError for an unknown one
   */
  unset(names: string[]): void {
    const flags = names.map(findName)
    if (flags.length === 0) throw new UsageError('unset needs the name of a flag', 'see: set')
    this.change(() => {
      for (const flag of flags) this.flags.delete(flag)
      if (flags.includes('context')) setVariables(variablesToKeepContext(undefined))
    })
  }

  /** Makes a change, and undoes it if a setting is invalid. */
  private change(make: () => void): void {
    const flags = new Map(this.flags)
    const variables = {...process.env}
    try {
      make()
      this.resolve()
    } catch (error) {
      this.flags = flags
      for (const name of Object.keys(process.env)) {
        if (!(name in variables)) delete process.env[name]
      }
      setVariables(variables)
      throw error
    }
  }

  /** The flags for commands in this process. */
  get words(): string[] {
    return [...this.flags].flatMap(([name, given]) =>
      /^(no-)?context$/.test(name) ? [] : toWords(given),
    )
  }

  /** The flags without secrets. */
  get shown(): string[] {
    return [...this.flags].map(([name, {written: flag, value}]) => {
      if (typeof value === 'boolean') return flag
      const isSecret = isSecretName(name) || (name === 'user' && !this.flags.has('password'))
      return `${flag} ${isSecret ? MASK : quoteForShell(maskValue(name, value))}`
    })
  }

  /**
   * The settings for programs: variables, which other users cannot read, and flags that have no
   * variable. These are also part of the context, for programs that run `nats` themselves.
   */
  forPrograms(): {words: string[]; env: Variables} {
    const {words, env} = withoutSecrets(this.words, () => true)
    const minimal = this.flags.get('minimal-requests')
    if (minimal) env.NATS_MINIMAL_REQUESTS = String(minimal.value)

    const {context} = this
    const added = [...this.flags].flatMap(([name, {value}]): [string, unknown][] => {
      const {env: variable, key} = findSettingNames(name)
      return key && !variable ? [[key, value]] : []
    })
    if (added.length === 0) return {words, env}

    const merged = {...emptyContext, ...context?.context, ...Object.fromEntries(added)} as Context
    return {
      words,
      env: {...env, ...variablesToKeepContext({name: '', path: '', ...context, context: merged})},
    }
  }
}

/**
 * Moves the values of global flags to variables, because all users can read the flags of a process.
 */
export function withoutSecrets(
  argv: string[],
  isMoved = (name: string, value: string) =>
    isSecretName(name) ||
    name === 'user' ||
    maskValue(name, value) !== value ||
    namesPipe(name, value),
): {words: string[]; env: Variables} {
  const words: string[][] = argv.map((word) => [word])
  const env: Variables = {}
  const tokens = [...readTokens(argv, FLAGS)]
  for (const [i, token] of tokens.entries()) {
    if (token.kind !== 'option') continue

    const {flag, value, at, end} = token
    const {env: variable} = findSettingNames(flag.name)
    if (!variable || value === undefined || !isMoved(flag.name, value)) continue

    env[variable] = value
    words.fill([], at, end)
    // Of `-js URL`, -j stays.
    const before = tokens.slice(0, i).filter((other) => other.at === at)
    words[at] = toTypedWords(before, argv)
  }

  return {words: words.flat(), env}
}

/** Addresses can have a login even without a scheme: `user:password@host`. */
const maskValue = (flag: string, value: string): string =>
  flag === 'server' || flag.endsWith('-proxy') ? maskServerUrls(value) : maskSecrets(value)

const notGlobal = (action: string, written: string) =>
  new UsageError(`${action}: ${shownFlag(written)} is not a global flag`, 'see: help flags')

function findName(word: string): string {
  const written = word.startsWith('-') ? word : `--${word}`
  const flag = FLAGS.get(written)
  if (!flag) throw notGlobal('unset', written)
  return flag.name
}

const getContextName = (flags: Map<string, GivenFlag>) => flags.get('context')?.value.toString()

function toWords({written, value}: GivenFlag): string[] {
  if (typeof value === 'boolean') return [written]
  return looksLikeFlag(value) ? [`${written}=${value}`] : [written, value]
}

/**
 * Reads global flags. A later one replaces an earlier one.
 *
 * @throws UsageError
 */
function readFlags(words: string[]): Map<string, GivenFlag> {
  const flags = new Map<string, GivenFlag>()
  for (const token of readTokens(words, FLAGS)) {
    const word = words[token.at] ?? ''
    // `-json` would set the server `on`. What follows = may be a secret.
    if (!isFlagToken(token) || FLAGS.has(`-${word}`)) {
      throw notGlobal('set', token.kind === 'unknown' ? token.written : word.replace(/=.*/s, ''))
    }

    const {flag, written, value} = token
    if (token.kind === 'option') {
      if (value === undefined) throw new UsageError(`set: ${written} needs a value`)
      flags.set(flag.name, {written, value})
    } else {
      if (hasStrayValue(token)) throw new UsageError(`set: ${written} takes only =true or =false`)
      flags.set(flag.name, {written: value ? `${written}=${value}` : written, value: token.isOn})
    }
  }
  return flags
}

function setVariables(variables: Variables): void {
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete process.env[name]
    else process.env[name] = value
  }
}
