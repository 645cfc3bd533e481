import {isContainer, type ObjectFields, readField} from '#core/expression/values.ts'

/*
 * A body with a schema has two values: the printed one, and the inspected one (see Codec), which also has the fields
 * with their default value, and each field under all its names.
 */

const toJsonName = (name: string): string =>
  name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())

/** The printed value of a field of an inspected object; undefined if it is not printed. */
export function findPrintedField(
  inspected: unknown,
  printed: unknown,
  key: string | number,
): unknown {
  const same = readField(printed, key)
  if (same !== undefined || typeof key === 'number' || !isContainer(printed)) return same

  const value = readField(inspected, key)
  if (value === undefined) return undefined

  const jsonName = key.includes('_') ? toJsonName(key) : key
  if (jsonName !== key && readField(inspected, jsonName) === value) {
    return readField(printed, jsonName)
  }
  if (!value) return undefined

  // The schema can choose any JSON name. The field has the same value under both.
  const other = Object.keys(printed).find((name) => readField(inspected, name) === value)
  return other === undefined ? undefined : (printed as ObjectFields)[other]
}

/** Finds the printed object for each object of an inspected value. */
export function pairObjects(
  inspected: unknown,
  printed: unknown,
  pairs = new Map<object, object>(),
): Map<object, object> {
  if (!isContainer(inspected) || !isContainer(printed) || pairs.has(inspected)) return pairs
  pairs.set(inspected, printed)

  const keys = Array.isArray(inspected) ? inspected.keys() : Object.getOwnPropertyNames(inspected)
  for (const key of keys) {
    pairObjects(readField(inspected, key), findPrintedField(inspected, printed, key), pairs)
  }
  return pairs
}
