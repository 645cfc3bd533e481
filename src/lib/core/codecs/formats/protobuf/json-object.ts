export type JsonObject = {[key: string]: unknown}

/**
 * V8 reserves room for all numbers below the key of an object, 12 KB for 1000, unless it has had a
 * very large one.
 */
const MAX_DENSE_KEY = 16
const SPARSE_KEY = 2 ** 30

export function setNumericKey(object: JsonObject, key: number, value: unknown): void {
  if (key > MAX_DENSE_KEY && !(SPARSE_KEY in object)) {
    object[SPARSE_KEY] = undefined
    delete object[SPARSE_KEY]
  }
  object[key] = value
}

/** Sets any key, also those that JavaScript treats specially. */
export function setKey(object: JsonObject, key: string, value: unknown): void {
  if (key === '__proto__') {
    Object.defineProperty(object, key, {value, enumerable: true, writable: true})
  } else if (key.charCodeAt(0) <= 0x39 && /^[1-9]\d{1,8}$/.test(key)) {
    setNumericKey(object, Number(key), value)
  } else {
    object[key] = value
  }
}
