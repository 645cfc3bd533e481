// Builds objects with keys from outside. For a numeric key such as "999", JavaScript engines
// allocate an array of 8 to 14 KB, also when spreading and in Object.fromEntries. Once an object
// has had a very high key, they store its numeric keys sparsely instead, in a hash table.

type Fields<T = unknown> = {[key: string]: T}

/** The array for keys up to this one is small. */
const MAX_DENSE_KEY = 16
/** Engines allocate no array for such a key, unless they can fill much of it. */
const MIN_SPARSE_KEY = 10_000
const SPARSE_MAKING_KEY = 2 ** 30

/** A quick test: the first character is not above `9`. It is also true for some punctuation. */
const mayBeNumber = (key: string) => key.charCodeAt(0) <= 0x39

function wouldAllocateArray(key: string | number): boolean {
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

  // Setting and deleting the high key leaves the object sparse. If the data has that very key, the
  // object is sparse already, and the key must stay.
  if (wouldAllocateArray(key) && !(SPARSE_MAKING_KEY in object)) {
    object[SPARSE_MAKING_KEY] = undefined
    delete object[SPARSE_MAKING_KEY]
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
  // Numeric keys are enumerated first, so only the first key is examined.
  for (const firstKey in object) {
    if (mayBeNumber(firstKey)) return toObject(Object.entries(object)) as T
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
