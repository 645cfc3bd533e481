// Builds objects with keys from outside. For a key such as "999", engines allocate an array of 8 to
// 14 KB, unless the object has had a much higher one. Spreading and Object.fromEntries do so, too.

type Fields<T = unknown> = {[key: string]: T}

const MAX_DENSE_KEY = 16
/** Engines allocate no array for such a key, unless they can fill much of it. */
const MIN_SPARSE_KEY = 10_000
const HIGH_KEY = 2 ** 30

const mayBeNumber = (key: string) => key.charCodeAt(0) <= 0x39

function needsHighKey(key: string | number): boolean {
  if (typeof key === 'string' && !mayBeNumber(key)) return false
  return Number(key) > MAX_DENSE_KEY && Number(key) < MIN_SPARSE_KEY
}

/** Sets any key with little memory, also `__proto__`. */
export function setKey(object: Fields, key: string | number, value: unknown): void {
  if (key === '__proto__') {
    Object.defineProperty(object, key, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    })
    return
  }

  if (needsHighKey(key) && !(HIGH_KEY in object)) {
    object[HIGH_KEY] = undefined
    delete object[HIGH_KEY]
  }
  object[key] = value
}

/** Like Object.fromEntries. */
export function toObject<T>(entries: Iterable<readonly [string, T]>): Fields<T> {
  const object: Fields<T> = {}
  for (const [key, value] of entries) setKey(object, key, value)
  return object
}

/** Like `{...object}`. */
export function copyObject<T extends object>(object: T): T {
  // Numbers come before all other keys.
  for (const first in object) {
    if (mayBeNumber(first)) return toObject(Object.entries(object)) as T
    break
  }
  return {...object}
}

/** Copies the lists and objects of a parsed value, and converts all other values in it. */
export function copyDeeply(value: unknown, convert = (scalar: unknown) => scalar): unknown {
  if (typeof value !== 'object' || value === null) return convert(value)
  if (Array.isArray(value)) return value.map((item) => copyDeeply(item, convert))
  return toObject(Object.entries(value).map(([key, member]) => [key, copyDeeply(member, convert)]))
}
