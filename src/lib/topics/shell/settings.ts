import {UsageError} from '../../core/base/errors.ts'
import {type FlagShape, flagTable, flagWord, shownFlag} from '../../core/base/flag-words.ts'
import {isSecretName, MASK, maskSecrets, maskUrls} from '../../core/base/secrets.ts'
import {quoteForShell} from '../../core/base/text.ts'
import {type Context, emptyContext, READ_ONLY} from '../../core/connection/context-store/context.ts'
import {
  contextInUse,
  findContext,
  keepContext,
  type SavedContext,
  selectedContext,
} from '../../core/connection/context-store/store.ts'
import {resolveSettings, type Settings, textSettings} from '../../core/connection/settings.ts'
import {nameServer} from '../../core/connection/target.ts'
import {globalFlags} from '../../core/flags/flags.ts'
import {readIfExists} from '../../core/os/files.ts'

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
type FlagWords = [written: string] | [written: string, value: string]

/**
 * The settings of a shell: global flags for all commands, and the context as it was when the shell
 * began or `use` named it. The context is kept in the environment of this process, where commands,
 * completion and other programs find it.
 */
export class ShellSettings {
  /** Global flags by their names, as words. */
  private flags: Map<string, FlagWords>
  /** The selected context and the file of the one in use, when they were last read. */
  private seen: {selected?: string; text?: string}

  /** @throws any error of the context in use */
  constructor(words: string[]) {
    this.flags = readFlags(words)
    const [, name] = this.flags.get('context') ?? []
    setVariables(
      keepContext(contextInUse({context: name, 'no-context': this.flags.has('no-context')})),
    )
    this.seen = this.readState()
  }

  private readState() {
    const {path} = this.context ?? {}
    return {selected: selectedContext(), text: path ? readIfExists(path) : undefined}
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
    const given = [...this.flags].map(([name, [written, value]]) => [
      name,
      value ?? !written.startsWith('--no-'),
    ])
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
      setVariables(keepContext(saved))
      for (const flag of [...contextFlags, 'no-context']) {
        this.flags.delete(flag)
        delete process.env[findSettingNames(flag).env ?? '']
      }
      this.flags.set('context', ['--context', name])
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
      const [, name] = added.get('context') ?? []
      if (name !== undefined) this.use(name)
      if (added.has('no-context')) {
        setVariables(keepContext(undefined))
        this.flags.delete('context')
      }
      for (const [flag, written] of added) this.flags.set(flag, written)
    })
  }

  /**
   * Removes flags, which are named with or without dashes.
   *
   * @throws UsageError for an unknown one
   */
  unset(names: string[]): void {
    const flags = names.map((name) => find('unset', name.startsWith('-') ? name : `--${name}`).name)
    if (flags.length === 0) throw new UsageError('unset needs the name of a flag', 'see: set')
    this.change(() => {
      for (const flag of flags) this.flags.delete(flag)
      if (flags.includes('context')) setVariables(keepContext(undefined))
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
    return [...this.flags].flatMap(([name, written]) =>
      /^(no-)?context$/.test(name) ? [] : written,
    )
  }

  /** The flags without secrets. */
  get shown(): string[] {
    return [...this.flags].map(([name, [flag, value]]) => {
      if (value === undefined) return flag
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
    const [minimal] = this.flags.get('minimal-requests') ?? []
    if (minimal) env.NATS_MINIMAL_REQUESTS = String(!minimal.startsWith('--no-'))

    const {context} = this
    const added = [...this.flags].flatMap(([name, [written, value]]): [string, unknown][] => {
      const {env: variable, key} = findSettingNames(name)
      return key && !variable ? [[key, value ?? !written.startsWith('--no-')]] : []
    })
    if (added.length === 0) return {words, env}

    const merged = {...emptyContext, ...context?.context, ...Object.fromEntries(added)} as Context
    return {words, env: {...env, ...keepContext({name: '', path: '', ...context, context: merged})}}
  }
}

/**
 * Moves the values of global flags to variables, because all users can read the flags of a process.
 */
export function withoutSecrets(
  argv: string[],
  isMoved = (name: string, value: string) =>
    isSecretName(name) || name === 'user' || maskValue(name, value) !== value,
): {words: string[]; env: Variables} {
  const words: string[] = []
  const env: Variables = {}
  for (let i = 0; i < argv.length; i++) {
    const word = argv[i]!
    if (word === '--') return {words: words.concat(argv.slice(i)), env}

    const {written, attached} = flagWord(word)
    const flag = word.startsWith('-') ? FLAGS.get(written) : undefined
    const value = attached ? word.slice(written.length).replace(/^=/, '') : argv[i + 1]
    const {env: variable} = findSettingNames(flag?.name ?? '')

    if (!flag || !variable || value === undefined || !isMoved(flag.name, value)) {
      words.push(word)
      continue
    }

    env[variable] = value
    if (!attached) i++
  }

  return {words, env}
}

/** Addresses can have a login even without a scheme: `user:password@host`. */
const maskValue = (flag: string, value: string): string =>
  flag === 'server' || flag.endsWith('-proxy') ? maskUrls(value) : maskSecrets(value)

function find(action: string, written: string): FlagShape & {name: string} {
  const flag = FLAGS.get(written)
  if (flag) return flag
  throw new UsageError(
    `${action}: ${shownFlag(written)} is not a flag that all commands have`,
    'see: help flags',
  )
}

/**
 * Reads global flags. A later one replaces an earlier one.
 *
 * @throws UsageError
 */
function readFlags(words: string[]): Map<string, FlagWords> {
  const flags = new Map<string, FlagWords>()
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!
    const {written, attached} = flagWord(word)
    const flag = find('set', written)
    const isOption = flag.type === 'option'

    let value: string | undefined
    if (attached) value = word.slice(written.length).replace(/^=/, '')
    else if (isOption) value = words[++i]

    if (isOption && value === undefined) throw new UsageError(`set: ${written} needs a value`)
    flags.set(flag.name, value === undefined ? [written] : [written, value])
  }
  return flags
}

function setVariables(variables: Variables): void {
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete process.env[name]
    else process.env[name] = value
  }
}
