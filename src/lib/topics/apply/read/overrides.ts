import {resolve} from 'node:path'
import {groupBy} from '#core/base/group.ts'
import {sameValue} from '#core/jetstream/config/fields.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import {type Declaration, isStreamDefinition, type LocatedDeclaration} from './declaration.ts'

/**
 * Returns a warning for each declaration whose final values override those of another file from the
 * same folder argument, because only the order of the file names decides there. A file that is also
 * one of the `paths` causes none.
 */
export function describeOverrides(all: LocatedDeclaration[], paths: string[]): string[] {
  const hasOwnArgument = (file: string) => paths.some((path) => resolve(path) === resolve(file))
  return [...groupBy(all, formatAssetTitle)].flatMap(([title, ofAsset]) =>
    ofAsset.flatMap((current, i) => {
      const earlier = ofAsset.slice(0, i).filter(({argument}) => argument === current.argument)
      if (earlier.length === 0 || hasOwnArgument(current.file)) return []
      const values = listFinalValues(current, ofAsset.slice(i + 1))
      const overridden = earlier.find((one) => contradicts(one, values))
      if (!overridden) return []
      return `${title}: ${current.file} overrides ${overridden.file}; move it to another folder, or give it its own -f`
    }),
  )
}

/** The values of a declaration that none of the later ones sets again. */
function listFinalValues(declaration: Declaration, later: Declaration[]): [string, unknown][] {
  const setLater = later.flatMap((one) => [...listValues(one).keys()])
  return [...listValues(declaration)].filter(([field]) => !setLater.includes(field))
}

/** Whether a declaration has another value for one of these fields. */
function contradicts(declaration: Declaration, values: [string, unknown][]): boolean {
  const declared = listValues(declaration)
  // Files rarely name the default storage, so a definition without one counts as choosing it.
  if (isStreamDefinition(declaration) && !declared.has('storage')) declared.set('storage', 'file')
  return values.some(
    ([field, value]) => declared.has(field) && !sameValue(declared.get(field), value),
  )
}

/** Everything that a later file can override. */
function listValues({
  config,
  keys,
  preventDelete,
  preventUpdate,
}: Declaration): Map<string, unknown> {
  const {filter_subject: filter, filter_subjects: filters = filter && [filter], ...rest} = config
  const values = new Map(Object.entries<unknown>({...rest, filters, preventDelete, preventUpdate}))
  for (const [key, value] of keys ?? []) values.set(`key ${key}`, value.toString('base64'))
  return new Map([...values].filter(([, value]) => value !== undefined))
}
