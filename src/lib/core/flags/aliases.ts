// Hidden aliases: the names that users guess from similar commands. They are not declared as
// aliases of oclif, which would then refuse them as values of other flags: `--password -y7x`.
import {type FlagShape, flagTable, flagWord} from '../base/flag-words.ts'

type Flags = {[name: string]: FlagShape & {hidden?: boolean; onlySkipsQuestion?: boolean}}

/** Flags with a value, and the name that other commands have for the same purpose. */
const OTHER_NAMES = {since: 'from', from: 'since', count: 'limit', limit: 'count'}

/**
 * The names of flags by their hidden aliases: `-y` is `force`. A name that the command declares is
 * never an alias.
 */
function findAliases(flags: Flags): Map<string, string> {
  const aliases = new Map<string, string>()
  for (const [name, other] of Object.entries(OTHER_NAMES)) {
    const flag = flags[name]
    if (flag?.type === 'option' && !flag.hidden) aliases.set(`--${other}`, name)
  }

  if (flags.yes) aliases.set('-y', 'yes')
  else if (flags.force?.onlySkipsQuestion) aliases.set('-y', 'force').set('--yes', 'force')

  for (const written of flagTable(flags).keys()) aliases.delete(written)
  return aliases
}

/** Like `flagTable`, with the hidden aliases. */
export function flagTableWithAliases(flags: Flags): ReturnType<typeof flagTable> {
  const table = flagTable(flags)
  for (const [alias, name] of findAliases(flags)) {
    const flag = table.get(`--${name}`)
    if (flag) table.set(alias, flag)
  }
  return table
}

/**
 * Replaces hidden aliases by the names of their flags. Values of flags, and words after `--`, stay
 * as they are.
 */
export function replaceAliases(argv: string[], flags: Flags): string[] {
  const aliases = findAliases(flags)
  if (aliases.size === 0) return argv

  const table = flagTableWithAliases(flags)
  const rest = [...argv]
  const replaced: string[] = []

  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') return [...replaced, word, ...rest]
    const {written, attached} = flagWord(word)
    const flag = table.get(written)
    const name = aliases.has(written) ? `--${flag?.name}` : written
    const tail = word.slice(written.length)

    if (flag?.type === 'boolean' && /^[a-z]/i.test(tail)) {
      // Several letters in one word: `-ay`.
      replaced.push(name)
      rest.unshift(`-${tail}`)
      continue
    }
    // oclif takes the value of `--yes=false` for an argument, and would skip the question.
    replaced.push(flag?.type === 'boolean' && attached ? word : name + tail)
    if (flag?.type === 'option' && !attached) replaced.push(...rest.splice(0, 1))
  }

  return replaced
}
