/** Four times what a server sends without compression (`max_pending`). */
const MAX_MIB = 256

/**
 * Decompresses a response with the header `Content-Encoding: gzip`.
 *
 * @returns the body, or the reason why it cannot be read
 */
export function decompressResponse(body: Uint8Array): Buffer | string {
  const {gunzipSync} = process.getBuiltinModule('node:zlib')
  try {
    return gunzipSync(body, {maxOutputLength: MAX_MIB * 2 ** 20})
  } catch (error) {
    const isLarge = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
    return isLarge ? `larger than ${MAX_MIB} MiB when decompressed` : 'not valid gzip'
  }
}
