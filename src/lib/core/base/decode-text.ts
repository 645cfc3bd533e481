import {isUtf8} from 'node:buffer'
import {CliError} from './errors.ts'

type Decoder = InstanceType<typeof TextDecoder>

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

const HINT = 'save it as UTF-8'

/** Detects the encoding by a byte order mark, or by the zero byte of UTF-16 without one. */
function detectEncoding([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || (first && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second)) return 'utf-16be'
  return 'utf-8'
}

/**
 * Decodes UTF-8 or UTF-16, as editors, PowerShell and spreadsheets save it, without the byte order
 * mark.
 *
 * @param name names the text in errors
 * @throws CliError with the first invalid line; characters are never replaced
 */
export function decodeText(bytes: Uint8Array, name = 'the text'): string {
  const encoding = detectEncoding(bytes)
  if (encoding !== 'utf-8') {
    return decodeUtf16(new TextDecoder(encoding, {fatal: true}), bytes, name)
  }
  if (!isUtf8(bytes)) {
    throw new CliError(`${name}: line ${invalidLine(bytes)} is not valid UTF-8`, {hint: HINT})
  }

  return new TextDecoder().decode(bytes)
}

/** @param bytes the next chunk, or undefined at the end */
function decodeUtf16(
  decoder: Decoder,
  bytes: Uint8Array | undefined,
  name: string,
  stream = false,
): string {
  try {
    return decoder.decode(bytes, {stream})
  } catch {
    throw new CliError(`${name} is not valid UTF-16`, {hint: HINT})
  }
}

/** The number of the first line that is not UTF-8. */
function invalidLine(bytes: Uint8Array): number {
  for (let line = 1, from = 0; ; line++) {
    const newline = bytes.indexOf(0x0a, from)
    if (newline < 0 || !isUtf8(bytes.subarray(from, newline))) return line
    from = newline + 1
  }
}

/**
 * Converts a stream to UTF-8 without a byte order mark. It does not check whether UTF-8 input is
 * valid.
 */
export async function* toUtf8(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let decoder: Decoder | undefined
  for await (const {chunk, isFirst} of withWholeStart(input)) {
    const encoding = isFirst ? detectEncoding(chunk) : undefined
    if (encoding && encoding !== 'utf-8') decoder = new TextDecoder(encoding, {fatal: true})
    if (decoder) yield Buffer.from(decodeUtf16(decoder, chunk, 'the input', true))
    else yield isFirst && startsWithMark(chunk) ? chunk.subarray(3) : chunk
  }
  if (decoder) decodeUtf16(decoder, undefined, 'the input')
}

const startsWithMark = ([first, second, third]: Uint8Array) =>
  first === 0xef && second === 0xbb && third === 0xbf

/** Joins the first chunks until they have the three bytes of a byte order mark. */
async function* withWholeStart(input: AsyncIterable<Uint8Array>) {
  let start: Uint8Array | undefined = new Uint8Array()
  for await (const chunk of input) {
    if (!start) {
      yield {chunk, isFirst: false}
      continue
    }

    start = start.length > 0 ? Buffer.concat([start, chunk]) : chunk
    if (start.length < 3) continue

    yield {chunk: start, isFirst: true}
    start = undefined
  }
  if (start) yield {chunk: start, isFirst: true}
}

/** How bytes are printed: as text if they are valid UTF-8, otherwise in base64. */
export const chooseEncoding = (bytes: Uint8Array) => (isUtf8(bytes) ? 'utf8' : 'base64')

export const toTextOrBase64 = (bytes: Buffer): string => bytes.toString(chooseEncoding(bytes))
