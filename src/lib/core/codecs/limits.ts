import {MAX_DEPTH} from '#core/documents/json-file.ts'
import {formatNumber} from '#core/output/human.ts'

// Limits for one body. A few bytes can declare or expand to any amount of data, so its size limits
// neither memory nor time. docs/reference/output.md lists them, and `npm run bench -- decode` measures bodies
// that reach them.

/**
 * Levels of lists and maps. It is the limit of all JSON, so that what is decoded can be encoded
 * again.
 */
export {MAX_DEPTH}

/**
 * Values, including lists, maps and their keys. About twice as many as fit into the default maximum
 * payload.
 */
export const MAX_VALUES = 2_000_000

/**
 * Digits of a number: the time to convert one grows faster than its length. Enough for 8,192 bits.
 */
export const MAX_DIGITS = 2500

/** Bytes after decompression: the maximum payload of servers. */
export const MAX_BYTES = 64 * 1024 * 1024

/** Characters of the printed JSON. Base64 of MAX_BYTES fits. */
export const MAX_PRINTED = 96 * 1024 * 1024

/** Frames of zstd and blocks of Avro. Each starts a decompressor. */
export const MAX_FRAMES = 10_000

export const tooDeep = () => new Error(`it is nested more than ${MAX_DEPTH} levels deep`)

export const tooManyValues = () => new Error(`it has more than ${formatNumber(MAX_VALUES)} values`)

export const tooManyDigits = () =>
  new Error(`it has a number with more than ${formatNumber(MAX_DIGITS)} digits`)
