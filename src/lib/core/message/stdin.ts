import {fstatSync} from 'node:fs'
import type {Readable} from 'node:stream'
import {followsGoClient} from '#core/base/compat.ts'
import {decodeText} from '#core/base/decode-text.ts'
import {CliError, PAYLOAD_HINT} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {type FileOptions, MAX_FILE_SIZE, readNamedBytes, tooLarge} from '#core/os/files.ts'
import {bytes, formatNumber} from '#core/output/human.ts'

/** Stdin, or chunks of a test. */
export type Input = AsyncIterable<Uint8Array>

/**
 * Whether the body is read from stdin. This does not depend on whether stdin is a terminal or a
 * pipe, so that commands work the same in a `while read` loop.
 */
export const readsStdin = (body: string | undefined, forced: boolean | undefined): boolean =>
  body === undefined || body === '-' || (forced === true && !(body && followsGoClient()))

/** Whether another program writes stdin. Some programs start others with a socket instead of a pipe. */
export function isStdinPipe(): boolean {
  const stats = fstatSync(0)
  return stats.isFIFO() || stats.isSocket()
}

/** The stdin of a command in a script that `nats shell` reads from the real stdin. */
export function createNoInput(): Readable {
  const input = process.getBuiltinModule('node:stream').Readable.from([])
  return Object.assign(input, {isNoInput: true})
}

export const hasNoInput = (): boolean => 'isNoInput' in process.stdin

/** Opens stdin until `signal` is aborted. Nothing is read before this call. */
export function openStdin(signal?: AbortSignal): Input {
  // Node would treat a folder as empty input.
  if (fstatSync(0).isDirectory()) throw new CliError('stdin is a folder')
  const {addAbortSignal} = process.getBuiltinModule('node:stream')
  return signal ? addAbortSignal(signal, process.stdin) : process.stdin
}

async function readAll(input: Input, limit: number, tooLarge: () => CliError): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of input) {
    size += chunk.length
    if (size > limit) throw tooLarge()
    chunks.push(chunk)
  }

  return Buffer.concat(chunks, size)
}

export const readBody = (input: Input, limit: number): Promise<Buffer> =>
  readAll(input, limit, () => inputTooLarge('the input is', limit, 'maximum payload'))

/** Reads one body per line, without the newline. The lines of a chunk are returned together. */
export async function* readLines(input: Input, limit: number): AsyncGenerator<Buffer[]> {
  let begun: Uint8Array[] = []
  let size = 0
  let count = 0

  const take = () => {
    const line = Buffer.concat(begun, size)
    begun = []
    size = 0
    count++
    return line
  }

  for await (const chunk of input) {
    const lines: Buffer[] = []
    for (let from = 0; from < chunk.length;) {
      const newline = chunk.indexOf(NEWLINE, from)
      const end = newline < 0 ? chunk.length : newline
      begun.push(chunk.subarray(from, end))
      size += end - from

      if (size > limit) {
        if (lines.length > 0) yield lines
        throw inputTooLarge(`line ${formatNumber(count + 1)} of the input is`, limit)
      }

      if (newline >= 0) lines.push(take())
      from = end + 1
    }
    if (lines.length > 0) yield lines
  }

  if (size > 0) yield [take()]
}

const NEWLINE = 0x0a

export const inputTooLarge = (what: string, limit: number, limitName = 'maximum'): CliError =>
  new CliError(
    `${what} larger than the ${limitName} of ${formatNumber(limit)} bytes (${bytes(limit)})`,
    {
      hint: PAYLOAD_HINT,
    },
  )

type Options = FileOptions & {signal?: AbortSignal}

/** The name of a file, or `-`, in errors. */
export const inputName = (file: string): string => (file === '-' ? 'stdin' : quote(file))

/**
 * Reads a file of the command line; `-` is stdin.
 *
 * @throws CliError with the name of the file
 */
export async function readInputBytes(file: string, options: Options = {}): Promise<Buffer> {
  if (file !== '-') return readNamedBytes(file, options)
  const {signal, name = inputName(file), maxSize = MAX_FILE_SIZE} = options
  return readAll(openStdin(signal), maxSize, () => tooLarge(name, maxSize))
}

/** Reads text in UTF-8 or UTF-16, like readInputBytes. */
export const readInputText = async (file: string, options: Options = {}): Promise<string> =>
  decodeText(await readInputBytes(file, options), options.name ?? inputName(file))
