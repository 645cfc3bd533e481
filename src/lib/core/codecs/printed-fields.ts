import {isContainer, type ObjectFields, readField} from '#core/expression/values.ts'

// A body with a Protobuf schema has two values. The printed one has each field under its JSON name
// (`orderId`), and omits default values. The inspected one also has the default values, and the
// names of the schema (`order_id`) as properties that are not enumerable. The schema is not known
// here, so two names count as one field if the inspected object has the same value under both.

const toJsonName = (name: string): string =>
  name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())

/** The printed value of a field of an inspected object; undefined if it is not printed. */
export function findPrintedField(
  inspected: unknown,
  printed: unknown,
  key: string | number,
): unknown {
  const underSameName = readField(printed, key)
  if (underSameName !== undefined || typeof key === 'number' || !isContainer(printed)) {
    return underSameName
  }

  const value = readField(inspected, key)
  if (value === undefined) return undefined

  const jsonName = key.includes('_') ? toJsonName(key) : key
  if (jsonName !== key && readField(inspected, jsonName) === value) {
    return readField(printed, jsonName)
  }
  // Many fields can have 0, '' or false, so such a value identifies none. It counts as a default.
  if (!value) return undefined

  // The schema can choose any JSON name. This finds the first field with an equal value, which can
  // be another one. That matters only if they are printed differently: 5 as int32, "5" as int64.
  const customName = Object.keys(printed).find((name) => readField(inspected, name) === value)
  return customName === undefined ? undefined : (printed as ObjectFields)[customName]
}

/** Finds the printed object for each object of an inspected value. */
export function pairObjects(
  inspected: unknown,
  printed: unknown,
  pairs = new Map<object, object>(),
): Map<object, object> {
  if (!isContainer(inspected) || !isContainer(printed) || pairs.has(inspected)) return pairs
  pairs.set(inspected, printed)

  // `Object.keys` would omit the names of the schema.
  const keys = Array.isArray(inspected) ? inspected.keys() : Object.getOwnPropertyNames(inspected)
  for (const key of keys) {
    pairObjects(readField(inspected, key), findPrintedField(inspected, printed, key), pairs)
  }
  return pairs
}
