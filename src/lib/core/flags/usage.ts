import {UsageError} from '#core/base/errors.ts'

/**
 * A word of the command line from oclif's parser: the value of a flag, or an argument (unnamed if
 * there may be several).
 */
type Token = {type: string; flag?: string; arg?: string; input: string}
type Declared = Record<string, object>

/**
 * Refuses empty values of a command's flags and arguments unless their declaration allows them;
 * flags.ts explains the rule.
 *
 * @throws UsageError that names the flag or argument
 */
export function refuseEmpty(raw: Token[], flags: Declared, args: Declared): void {
  const last = Object.keys(args).at(-1)
  for (const {type, flag, arg = last, input} of raw) {
    const declared = type === 'flag' ? flags[flag!] : args[arg!]
    if (
      input.trim() !== '' ||
      !declared ||
      'mayBeEmpty' in declared ||
      'emptyMeansNotGiven' in declared
    ) {
      continue
    }
    const name = type === 'flag' ? `--${flag}` : `the argument ${arg!.toUpperCase()}`
    throw emptyValue(name)
  }
}

/** Removes empty values of flags that declare `emptyMeansNotGiven`. */
export function dropEmpty(values: Record<string, unknown>, flags: Declared): void {
  for (const [name, value] of Object.entries(values)) {
    if (!('emptyMeansNotGiven' in (flags[name] ?? {}))) continue
    const given = [value].flat().filter((one) => typeof one !== 'string' || one.trim() !== '')
    if (given.length === 0) delete values[name]
    else if (Array.isArray(value)) values[name] = given
  }
}

/**
 * The names of the flags on the command line, also of those with an empty value that `dropEmpty`
 * removed.
 */
export const namesOfGiven = (raw: Token[]): Set<string> =>
  new Set(raw.flatMap(({type, flag}) => (type === 'flag' && flag ? [flag] : [])))

/** The hint must not suggest to omit it: many commands then delete more. */
const emptyValue = (name: string): UsageError =>
  new UsageError(`${name} is empty`, 'give it a value, and check for an unset shell variable')

/** The name of a flag or of its negation: `ack`, `no-ack`. */
type Name<F> = (keyof F & string) | `no-${keyof F & string}`

/** For each flag, the flags that it excludes. List each pair once. */
export type Contradictions<F> = {[flag in Name<F>]?: readonly Name<F>[]}

/** Creates a table for flags that exclude each other. */
export const atMostOne = <N extends string>(names: readonly N[]): {[name in N]?: readonly N[]} =>
  Object.fromEntries(names.map((name, i) => [name, names.slice(i + 1)])) as {[name in N]?: N[]}

/**
 * Refuses flags that contradict each other. Flags with a default count as given.
 *
 * @throws UsageError that names the first two
 */
export function refuseContradictions<F extends object>(
  flags: F,
  ...tables: Contradictions<NoInfer<F>>[]
): void {
  const values = flags as {[name: string]: unknown}
  const isGiven = (name: string): boolean =>
    (values[name] !== undefined && values[name] !== false) ||
    (name.startsWith('no-') && values[name.slice(3)] === false)

  for (const table of tables) {
    for (const [flag, others] of Object.entries(table) as [string, readonly string[]][]) {
      const other = isGiven(flag) && others.find(isGiven)
      if (other) {
        throw new UsageError(`--${flag} and --${other} contradict each other`, 'give one of them')
      }
    }
  }
}
