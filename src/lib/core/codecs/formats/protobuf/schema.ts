import {CliError, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {type Declaration, isMessage, type ProtoFile} from './declarations.ts'
import {Linker} from './linker.ts'
import {listFirst} from './list.ts'
import type {FindType, MessageType} from './model.ts'
import {Names, removeCopies} from './names.ts'

/** The message types of one value of `--schema`. */
export class ProtoSchema {
  private readonly path: string
  private readonly names: Names
  private readonly linker: Linker
  /** The first file that cannot be read. It may have the type that is not found. */
  private readonly problem: Error | undefined
  /** Caches only names that exist, so that bodies and headers cannot fill it. */
  private readonly resultsByName = new Map<string, MessageType | CliError>()

  constructor(path: string, files: ProtoFile[]) {
    this.path = path
    this.names = new Names(files)
    this.linker = new Linker(this.names)
    this.problem = files.find((file) => file.problem)?.problem
  }

  /**
   * Finds a message by its name, which may lack the package. Returns an error if the name is
   * ambiguous, or the message needs a missing import.
   */
  find(name: string): MessageType | CliError | undefined {
    const result = this.resultsByName.get(name) ?? this.lookUp(name)
    if (result) this.resultsByName.set(name, result)
    return result
  }

  /** A URL ends with the full name. */
  readonly findByUrl: FindType = (url) => {
    const name = url.slice(url.lastIndexOf('/') + 1)
    const type = this.find(name)
    return type instanceof CliError ? undefined : type
  }

  /** The name of the only message that the user can mean without naming one. */
  findOnlyName(): string | undefined {
    const topLevel = this.listMessages().filter(
      ({file, isNested}) => file.isNamedByUser && !isNested,
    )
    const names = new Set(prefer(topLevel, isOutsideGoogle).map(({name}) => name))
    return names.size === 1 ? [...names][0] : undefined
  }

  hasMessages(): boolean {
    return this.names.types.some(isMessage)
  }

  /** The error for a name that was not found, or for a missing name. */
  createChoiceError(name?: string): Error {
    const {path, problem} = this
    // An unreadable file explains a message that is not found, but not a name that was left out.
    if (problem && (name !== undefined || !this.hasMessages())) return problem
    if (!this.hasMessages()) return new UsageError(`--schema: ${quote(path)} has no messages`)

    const likely = preferLikely(this.listMessages())
    return this.suggest(
      name === undefined ? 'needs the name of a message' : `has no message ${name}`,
      likely,
    )
  }

  private lookUp(name: string): MessageType | CliError | undefined {
    const exact = this.names.findExact(name.replace(/^\./, '')).filter(isMessage)
    const matching = exact.length > 0 ? exact : this.names.findBySuffix(name)
    const messages = matching.filter(isMessage)
    // The last filter only narrows the type for `link`.
    const likely = removeCopies(preferLikely(messages)).filter(isMessage)
    const [first] = likely
    if (likely.length < 2) return first && this.linker.link(first)
    if (likely.some((type) => type.name !== first?.name)) {
      return this.suggest(`has several messages ${name}`, likely)
    }

    const files = listFirst(likely.map(({file}) => file.name))
    return new UsageError(
      `--schema: ${quote(this.path)} has conflicting definitions of ${name}`,
      `name one file: ${files}`,
    )
  }

  private suggest(problem: string, types: Declaration[]): CliError {
    const known = listFirst([...new Set(types.map(({name}) => name))])
    return new UsageError(
      `--schema: ${quote(this.path)} ${problem}`,
      `write ${this.path}:NAME; known: ${known}`,
    )
  }

  private listMessages(): Declaration[] {
    return this.names.types.filter(isMessage)
  }
}

/** The types that the user probably means: if possible, neither Google's nor imported ones. */
const preferLikely = (types: Declaration[]): Declaration[] =>
  prefer(prefer(types, isOutsideGoogle), isInUsersFile)

/** The types that fulfill a condition, or all if none does. */
function prefer(types: Declaration[], condition: (type: Declaration) => boolean): Declaration[] {
  const preferred = types.filter(condition)
  return preferred.length > 0 ? preferred : types
}

const isInUsersFile = ({file}: Declaration): boolean => file.isNamedByUser

/** Folders and descriptor sets often contain Google's types next to their own. */
const isOutsideGoogle = ({name}: Declaration): boolean => !name.startsWith('google.')
