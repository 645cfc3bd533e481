import {formatNumber} from '#core/output/human.ts'

export const MAX_FILE_BYTES = 16 * 2 ** 20
/** The parser needs 1 to 2 KiB of memory for each value, however short that is. */
const MAX_VALUES = 1_000_000
/** The files with the values of keys are all kept in memory. */
export const MAX_VALUE_FILES_BYTES = 2 ** 30

/** The end of a value, or the start of one that is nested in the same line, as in `- name: A`. */
const VALUE_MARK = /\r\n?|[\n,[{]|[-?:] (?=\S*[-?:] )/g

/** Why `apply` does not parse a text; undefined if it does. */
export function findSizeProblem(text: string): string | undefined {
  if (Buffer.byteLength(text) > MAX_FILE_BYTES) return 'is larger than 16 MiB'

  const hasTooMany = !text.matchAll(VALUE_MARK).drop(MAX_VALUES).next().done
  return hasTooMany
    ? `has more than ${formatNumber(MAX_VALUES)} line breaks, commas and brackets`
    : undefined
}

export const SPLIT_HINT =
  'split it: the consumers of a stream can be in several files, and the value of a key in one of its own'
