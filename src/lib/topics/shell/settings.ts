import {UsageError} from '#core/base/errors.ts'
import {flagTable, shownFlag} from '#core/base/flag-words.ts'
import {isSecretName, MASK, maskSecrets} from '#core/base/secrets.ts'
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
import {shownAddress} from '#core/connection/settings/shown-urls.ts'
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

/** The environment variable of a flag, and its key in a context. Either can be missing. */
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
  /** The name of the selected context, and the text of the file of the one in use. */
  private lastRead: {selected?: string; text?: string}

  /** @throws any error of the context in use */
  constructor(words: string[]) {
    this.flags = readFlags(words)
    const name = getContextName(this.flags)
    setVariables(
      variablesToKeepContext(
        contextInUse({context: name, 'no-context': this.flags.has('no-context')}),
      ),
    )
    this.lastRead = this.readContextFiles()
  }

  private readContextFiles() {
    const {path} = this.context ?? {}
    return {selected: selectedContextName(), text: path ? readTextIfExists(path) : undefined}
  }

  /** Describes changes of contexts since the last call. They do not apply to this shell. */
  takeContextNotices(): string[] {
    const {lastRead, context} = this
    const {selected, text} = this.readContextFiles()
    this.lastRead = {selected, text}

    const changes: string[] = []
    if (selected !== lastRead.selected && selected !== undefined && selected !== context?.name) {
      changes.push(
        `context "${selected}" is selected now, but not in this shell: to use it, type \`use ${selected}\``,
      )
    }

    if (context && text !== lastRead.text) {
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
    this.changeOrUndo(() => {
      setVariables(variablesToKeepContext(saved))
      for (const flag of [...contextFlags, 'no-context']) {
        this.flags.delete(flag)
        delete process.env[findSettingNames(flag).env ?? '']
      }
      this.flags.set('context', {written: '--context', value: name})
    })
    this.lastRead = this.readContextFiles()
  }

  /**
   * Adds flags.
   *
   * @throws UsageError for an invalid one; then nothing is changed
   */
  set(words: string[]): void {
    const added = readFlags(words)
    this.changeOrUndo(() => {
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
    const flags = names.map(findFlagName)
    if (flags.length === 0) throw new UsageError('unset needs the name of a flag', 'see: set')
    this.changeOrUndo(() => {
      for (const flag of flags) this.flags.delete(flag)
      if (flags.includes('context')) setVariables(variablesToKeepContext(undefined))
    })
  }

  /** Makes a change, and undoes it if a setting is invalid. */
  private changeOrUndo(make: () => void): void {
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

  /** The flags for commands in this process, which find the context in the environment. */
  get words(): string[] {
    return [...this.flags].flatMap(([name, given]) =>
      /^(no-)?context$/.test(name) ? [] : toWords(given),
    )
  }

  /** The flags with secrets masked. That includes a user without a password: it can be a token. */
  get maskedFlags(): string[] {
    return [...this.flags].map(([name, {written: flag, value}]) => {
      if (typeof value === 'boolean') return flag
      const isSecret = isSecretName(name) || (name === 'user' && !this.flags.has('password'))
      return `${flag} ${isSecret ? MASK : quoteForShell(maskValue(name, value))}`
    })
  }

  /**
   * The settings for child processes. Each option that has an environment variable is passed in
   * `env`, which other users cannot read. The remaining flags are passed in `words`.
   *
   * A child that runs `nats` itself does not pass `words` on. So settings that have a key in a
   * context but no variable, such as --js-domain, are also added to the context in `env`.
   */
  forPrograms(): {words: string[]; env: Variables} {
    const {words, env} = moveValuesToVariables(this.words, () => true)
    const minimal = this.flags.get('minimal-requests')
    if (minimal) env.NATS_MINIMAL_REQUESTS = String(minimal.value)

    const {context} = this
    const contextFields = [...this.flags].flatMap(([name, {value}]): [string, unknown][] => {
      const {env: variable, key} = findSettingNames(name)
      return key && !variable ? [[key, value]] : []
    })
    if (contextFields.length === 0) return {words, env}

    // If no context is in use, the fields are passed in one without a name and a file.
    const merged = {
      ...emptyContext,
      ...context?.context,
      ...Object.fromEntries(contextFields),
    } as Context
    return {
      words,
      env: {...env, ...variablesToKeepContext({name: '', path: '', ...context, context: merged})},
    }
  }
}

/**
 * Moves the values of global flags to variables, because all users can read the flags of a process.
 * Flags without a variable stay.
 *
 * @param shouldMove by default, selects values that can be secret or that name a pipe
 */
export function moveValuesToVariables(
  argv: string[],
  shouldMove = (name: string, value: string) =>
    isSecretName(name) ||
    name === 'user' ||
    maskValue(name, value) !== value ||
    namesPipe(name, value),
): {words: string[]; env: Variables} {
  // For each word of `argv`, the words that take its place in the result.
  const wordsByPosition: string[][] = argv.map((word) => [word])
  const env: Variables = {}
  const tokens = [...readTokens(argv, FLAGS)]
  for (const [i, token] of tokens.entries()) {
    if (token.kind !== 'option') continue

    const {flag, value, at, end} = token
    const {env: variable} = findSettingNames(flag.name)
    if (!variable || value === undefined || !shouldMove(flag.name, value)) continue

    env[variable] = value
    wordsByPosition.fill([], at, end)
    // Short flags can share a word. In `-js URL`, only -s is moved, so -j is put back.
    const groupedBefore = tokens.slice(0, i).filter((other) => other.at === at)
    wordsByPosition[at] = toTypedWords(groupedBefore, argv)
  }

  return {words: wordsByPosition.flat(), env}
}

/** Addresses can have a login even without a scheme: `user:password@host`. */
const maskValue = (flag: string, value: string): string =>
  flag === 'server' || flag.endsWith('-proxy') ? shownAddress(flag, value) : maskSecrets(value)

const notGlobal = (action: string, written: string) =>
  new UsageError(`${action}: ${shownFlag(written)} is not a global flag`, 'see: help flags')

function findFlagName(word: string): string {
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
    // A long flag with one dash is refused, because `-json` would be read as `-j -s on`.
    // The error leaves out what follows =, which may be a secret.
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
