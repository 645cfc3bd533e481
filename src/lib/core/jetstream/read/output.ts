import {ifSuccessful} from '#core/base/if-successful.ts'
import {dateTime} from '#core/output/human.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {type Styles, styled, styles} from '#core/output/sanitize.ts'
import {write} from '#core/output/stdout.ts'
import {hasColor} from '#core/output/terminal.ts'
import type {Receiver} from '#core/wire/receiver.ts'

const STDOUT = 1
const NEWLINE = 10

/**
 * Runs `read` with a receiver that calls `message`, which writes to `output`. A slow reader of the
 * output slows down the reading.
 *
 * @param options.follow also end if the reader of stdout exits while nothing is being written
 * @returns the result of `read`, when everything is written
 * @throws as `read`; OutputClosed
 */
export async function writeMessages<T>(
  output: OutputStream,
  message: Receiver['message'],
  read: (receiver: Receiver) => Promise<T>,
  {follow = false} = {},
): Promise<T> {
  const receiver: Receiver = {
    message,
    chunk: () => output.commit(),
    get busy() {
      return output.busy
    },
  }

  const work = Promise.race([read(receiver), output.failed])
  const result = await (follow ? output.untilReaderExits(work) : work).catch(async (error) => {
    // The error says how far reading got, so these messages must not stay in the buffer.
    await ifSuccessful(output.end())
    throw error
  })
  await output.end()
  return result
}

let lastFormatted = {second: Number.NaN, text: ''}

/**
 * The local date and time of milliseconds since the epoch. Cached, because many messages have the
 * same second.
 */
export function localSecond(milliseconds: number): string {
  const second = Math.floor(milliseconds / 1000)
  if (second !== lastFormatted.second) {
    lastFormatted = {second, text: dateTime(new Date(milliseconds))}
  }
  return lastFormatted.text
}

/**
 * Writes changes in a bucket to stdout: `[2026-11-21 21:16:13] PUT CFG > a: 2`. On a terminal,
 * operations have colours.
 */
export class ChangeWriter {
  readonly output = new OutputStream()
  private readonly colors: Styles | undefined

  private constructor(colors: Styles | undefined) {
    this.colors = colors
  }

  static async open(): Promise<ChangeWriter> {
    return new ChangeWriter(hasColor(STDOUT) ? await styles() : undefined)
  }

  /** @param value written unchanged; a newline is added if it lacks one */
  write(time: number, operation: string, place: string, value?: Uint8Array): void {
    const {output, colors} = this
    const when = localSecond(time)
    if (colors) {
      const color = operation === 'PUT' ? colors.green : colors.red
      const text = value ? `: ${Buffer.from(value)}` : ''
      const end = value?.at(-1) === NEWLINE ? '' : '\n'
      // `output` sanitizes escape codes on a terminal, so it cannot write colours.
      write(styled`[${when}] ${color(operation)} ${place}${text}${end}`)
      return
    }

    output.writeText(`[${when}] ${operation} ${place}${value ? ': ' : '\n'}`)
    const endsLine = true
    if (value) output.write(value, 0, value.length, endsLine)
  }
}
