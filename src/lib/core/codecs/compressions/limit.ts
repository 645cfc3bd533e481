export const tooLargeDecompressed = () => new Error('it is too large when decompressed')

/** Calls a function of node:zlib with a limit, and gives its error the same text as others. */
export function limited(decompress: () => Buffer): Buffer {
  try {
    return decompress()
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
      ? tooLargeDecompressed()
      : error
  }
}
