import {type Command, type Flag, withoutHidden} from './declarations.ts'

/** From this number of flags on, help puts them under headings. */
export const MANY_FLAGS = 15

const OTHER = 'Other flags'

/** The flags in help. `title` is missing if they are too few for headings. */
type FlagGroup = {title?: string; flags: Flag[]}

/**
 * Sorts the flags of a command by their `helpGroup`. Common flags come first, and so do their
 * groups. Flags without a group are last.
 */
export function groupFlags({flags, commonFlags = []}: Command): FlagGroup[] {
  const shown = withoutHidden(flags)
  if (shown.length < MANY_FLAGS) return [{flags: shown}]

  const sorted = [...new Set([...commonFlags.flatMap((name) => flags[name] ?? []), ...shown])]
  const titles = new Set(sorted.flatMap(({helpGroup}) => helpGroup ?? []))
  return [...titles, OTHER].map((title) => ({
    title,
    flags: sorted.filter(({helpGroup = OTHER}) => helpGroup === title),
  }))
}
