// Hidden aliases: the names that users guess from fields and similar commands. Help does not show
// them. They are marked with `isHiddenAlias`, so that the parser reads `-y7x` in `--password -y7x`
// as the value, and not as the alias -y.
import {type FlagTable, flagTable} from '#core/base/flag-words.ts'
import type {DeclaredFlags} from './facts.ts'

/** Flags with a value, and the name that other commands have for the same purpose. */
const OTHER_NAMES = {since: 'from', from: 'since', count: 'limit', limit: 'count'}

/** Like `flagTable`, with the hidden aliases. A name that the command declares is never one. */
export function flagTableWithAliases(flags: DeclaredFlags): FlagTable {
  const table = flagTable(flags)
  /** Does nothing unless the table has `declared`, which can also be an earlier alias. */
  const add = (alias: string, declared: string) => {
    const form = table.get(declared)
    if (form && !table.has(alias)) table.set(alias, {...form, isHiddenAlias: true})
  }

  for (const [name, other] of Object.entries(OTHER_NAMES)) {
    if (flags[name]?.type === 'option' && !flags[name].hidden) add(`--${other}`, `--${name}`)
  }

  // In this order: -y copies --yes, which the first line may have added.
  if (flags.force?.onlySkipsQuestion) add('--yes', '--force')
  if (flags.yes || flags.force?.onlySkipsQuestion) add('-y', '--yes')

  for (const name in flags) {
    const {hiddenAliases, allowNo} = flags[name]!
    if (!hiddenAliases) continue
    for (const alias of hiddenAliases) {
      // The aliases include names of configuration fields, and `no_ack` is the opposite of --ack.
      const isOpposite = alias === `no_${name}`
      add(`--${alias}`, isOpposite ? `--no-${name}` : `--${name}`)
      if (allowNo && !isOpposite) add(`--no-${alias}`, `--no-${name}`)
    }
  }
  return table
}
