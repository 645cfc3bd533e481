import type {DeclaredFlags} from '#core/flags/facts.ts'
import type {Fields} from './fields.ts'

/** The names of a field as a flag: `ack-wait` and `ack_wait`. */
export const nameField = (path: string): string[] => [path.replaceAll(/[._]/g, '-'), path]

/**
 * Gives each flag the name of the field that it sets as a hidden alias. A switch can then also turn
 * off what a file or an existing configuration has.
 */
export function withFieldNames<F extends DeclaredFlags>(fields: Fields, flags: F): F {
  const named: DeclaredFlags = {...flags}
  function addNames(fields: Fields, parent = ''): void {
    for (const [field, {kind, flag: name = ''}] of Object.entries(fields)) {
      const path = parent + field
      if (!name && typeof kind === 'object' && 'fields' in kind) addNames(kind.fields, `${path}.`)

      const flag = flags[name]
      // --marker-ttl also sets allow_msg_ttl, but not to its value.
      if (!flag || (kind === 'flag' && flag.type === 'option')) continue
      named[name] = {...flag, hiddenAliases: nameField(path), canBeOff: true}
    }
  }
  addNames(fields)
  return named as F
}
