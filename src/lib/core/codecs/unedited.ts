// A user can decode a body to JSON, edit that, and encode it again. But JSON has no bytes or times,
// and does not tell 20.0 from 20. So both the original and the newly encoded body are split into
// trees of `Part`, and each value that is the same in both gets its original bytes back.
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
 * Returns the bytes of `edited`, with the original bytes for every value that was not edited.
 *
 * @throws Error if an edit is inside of a tag or extension
 */
export function keepUnedited(edited: Part, original: Part | undefined): Buffer {
  if (!original) return edited.bytes
  if (isSame(edited, original)) return original.bytes

  // Some tags of CBOR are not printed. Such a tag has the value of its only part.
  const [first] = original.parts
  if (first && first.value === original.value) return keepUnedited(edited, first)
  if (!isContainer(edited) || !isContainer(original)) return edited.bytes
  if (Array.isArray(edited.value) !== Array.isArray(original.value)) return edited.bytes

  const parts = Array.isArray(edited.value)
    ? keepItems(edited.parts, original.parts)
    : keepEntries(edited.parts, original)
  // The bytes before the parts are the header of the list or map. It has the number of items and
  // not their size, so it stays valid.
  const partsSize = edited.parts.reduce((sum, {bytes}) => sum + bytes.length, 0)
  return Buffer.concat([edited.bytes.subarray(0, edited.bytes.length - partsSize), ...parts])
}

const isContainer = ({value}: Part): boolean => typeof value === 'object' && value !== null
const isSame = (one: Part, other: Part): boolean => toJson(one.value) === toJson(other.value)

/**
 * Items move when others are added or removed. So each is compared with an equal original, at its
 * own position if possible. An edited item is compared with the original at its position.
 */
function keepItems(items: Part[], originals: Part[]): Buffer[] {
  const byValue = new Map(originals.map((item) => [toJson(item.value), item]))
  return items.map((item, i) => {
    const inPlace = originals[i]
    const equal = inPlace && isSame(item, inPlace) ? inPlace : byValue.get(toJson(item.value))
    return keepUnedited(item, equal ?? inPlace)
  })
}

function keepEntries(parts: Part[], original: Part): Buffer[] {
  // A tag or extension is printed as an object too, but lacks the two parts for each key. A map has
  // more of them if it repeats a key.
  const isMap = original.parts.length >= 2 * Object.keys(original.value as object).length
  if (!isMap) throw new Error('a value with a tag or an extension type cannot be edited')

  const entries = new Map(
    listEntries(original.parts).map((entry) => [toPrintedKey(entry[0]), entry]),
  )
  return listEntries(parts).flatMap(([key, value]) => {
    const [oldKey = key, oldValue] = entries.get(toPrintedKey(key)) ?? []
    return [oldKey.bytes, keepUnedited(value, oldValue)]
  })
}

const toPrintedKey = ({value}: Part): string => (typeof value === 'string' ? value : toJson(value))

const listEntries = (parts: Part[]): [key: Part, value: Part][] =>
  parts.flatMap((key, i) => (i % 2 === 0 ? [[key, parts[i + 1]!] as [Part, Part]] : []))
