import type {DeclaredFlags} from '#core/flags/facts.ts'
import type {Fields} from './fields.ts'

/** Lists the flag aliases for the path of a field: `ack-wait` and `ack_wait`. */
export const listFieldAliases = (path: string): string[] => [path.replaceAll(/[._]/g, '-'), path]

/**
 * Gives each flag the name of the field that it sets as a hidden alias. Also passes `--flag=false`
 * on to the command (`canBeOff`), which turns off what a file or an existing configuration has.
 */
export function withFieldNames<F extends DeclaredFlags>(fields: Fields, flags: F): F {
  const aliased: DeclaredFlags = {...flags}
  function addAliases(fields: Fields, parent = ''): void {
    for (const [field, {kind, flag: flagName = ''}] of Object.entries(fields)) {
      const path = parent + field
      if (!flagName && typeof kind === 'object' && 'fields' in kind) {
        addAliases(kind.fields, `${path}.`)
      }

      const declared = flags[flagName]
      // --marker-ttl also sets allow_msg_ttl. Such a boolean is no alias of a flag with a value.
      if (!declared || (kind === 'flag' && declared.type === 'option')) continue
      aliased[flagName] = {...declared, hiddenAliases: listFieldAliases(path), canBeOff: true}
    }
  }
  addAliases(fields)
  return aliased as F
}
