import {toJson} from '#core/base/json.ts'

/** A value of a MessagePack or CBOR body. The parts of a map are its keys and values in turn. */
export type Part = {value: unknown; bytes: Buffer; parts: Part[]}

/** Collects the values that a reader reads, with their bytes. */
export class PartRecorder {
  private current: Part[] = []

  get root(): Part {
    return this.current[0]!
  }

  /** @param read reads one value, and returns it with its bytes */
  record(read: () => Omit<Part, 'parts'>): unknown {
    const siblings = this.current
    const parts: Part[] = []
    this.current = parts
    const {value, bytes} = read()
    this.current = siblings
    siblings.push({value, bytes, parts})
    return value
  }
}

/**
 * JSON has no bytes and times, and does not tell 20.0 from 20. So every value that was not edited
 * gets its original bytes. Maps and lists count their items, not their bytes, which allows that.
 *
 * @throws Error if an edit is inside of a tag or extension
 */
export function keepUnedited(edited: Part, original: Part | undefined): Buffer {
  if (!original) return edited.bytes
  if (isSame(edited, original)) return original.bytes

  const [only] = original.parts
  if (only && only.value === original.value) return keepUnedited(edited, only)
  if (!isContainer(edited) || !isContainer(original)) return edited.bytes
  if (Array.isArray(edited.value) !== Array.isArray(original.value)) return edited.bytes

  const parts = Array.isArray(edited.value)
    ? keepItems(edited.parts, original.parts)
    : keepEntries(edited.parts, original)
  const size = edited.parts.reduce((sum, {bytes}) => sum + bytes.length, 0)
  return Buffer.concat([edited.bytes.subarray(0, edited.bytes.length - size), ...parts])
}

const isContainer = ({value}: Part): boolean => typeof value === 'object' && value !== null
const isSame = (one: Part, other: Part): boolean => toJson(one.value) === toJson(other.value)

/** Items move when others are added or removed. */
function keepItems(items: Part[], originals: Part[]): Buffer[] {
  const byValue = new Map(originals.map((item) => [toJson(item.value), item]))
  return items.map((item, i) => {
    const inPlace = originals[i]
    const moved = inPlace && isSame(item, inPlace) ? inPlace : byValue.get(toJson(item.value))
    return keepUnedited(item, moved ?? inPlace)
  })
}

function keepEntries(parts: Part[], original: Part): Buffer[] {
  const isMap = original.parts.length >= 2 * Object.keys(original.value as object).length
  if (!isMap) throw new Error('a value with a tag or an extension type cannot be edited')

  const entries = new Map(listEntries(original.parts).map((entry) => [nameKey(entry[0]), entry]))
  return listEntries(parts).flatMap(([key, value]) => {
    const [oldKey = key, oldValue] = entries.get(nameKey(key)) ?? []
    return [oldKey.bytes, keepUnedited(value, oldValue)]
  })
}

const nameKey = ({value}: Part): string => (typeof value === 'string' ? value : toJson(value))

const listEntries = (parts: Part[]): [key: Part, value: Part][] =>
  parts.flatMap((key, i) => (i % 2 === 0 ? [[key, parts[i + 1]!] as [Part, Part]] : []))
