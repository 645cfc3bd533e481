import {isUtf8} from 'node:buffer'
import {toJson, tryJson} from '#core/base/json.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {textWidth} from '#core/output/layout/width.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {renderText, type Text} from '#core/output/sanitize.ts'
import {getScrollDistance, type KeyAction, type Size, type View} from './view.ts'

/** A text of any length. */
export class TextView implements View {
  readonly prompts = []
  readonly keys = []
  readonly isReady = true
  readonly empty = 'Nothing to show.'
  readonly actions: KeyAction[]
  private readonly read: () => Promise<Text>
  private text = ''
  private lines: string[] = []
  private firstVisible = 0
  private height = 0
  /** The width that the lines were broken for; 0 for a new text. */
  private width = 0

  constructor(read: () => Promise<Text>, actions: KeyAction[] = []) {
    this.read = read
    this.actions = actions
  }

  get caption(): string {
    const {firstVisible, height, lines} = this
    if (lines.length <= height) return ''
    return `lines ${formatNumber(firstVisible + 1)} to ${formatNumber(firstVisible + height)} of ${formatNumber(lines.length)}`
  }

  async load({width: columns}: Size): Promise<void> {
    const whole = await this.read()
    // The lines are drawn as text, so control characters are replaced later.
    const text = [...renderText(whole, {terminal: false, colors: false, columns})]
      .join('')
      .trimEnd()
    if (text !== this.text) this.width = 0
    this.text = text
  }

  draw({width, height}: Size): Text[] {
    if (!this.text) return []

    this.height = height
    if (width !== this.width) {
      this.lines = this.text.split('\n').flatMap((line) => fold(line.replaceAll('\t', '  '), width))
    }

    this.width = width
    this.firstVisible = Math.max(0, Math.min(this.firstVisible, this.lines.length - height))
    return this.lines.slice(this.firstVisible, this.firstVisible + height)
  }

  press(key: string, {height}: Size): boolean | undefined {
    const distance = getScrollDistance(key, height)
    if (distance === undefined) return undefined
    this.firstVisible = Math.max(
      0,
      Math.min(this.firstVisible + distance, this.lines.length - height),
    )
    // Scrolling needs no new data.
    return false
  }
}

/** Breaks a line and keeps its indentation. */
function fold(line: string, width: number): string[] {
  if (textWidth(line) <= width) return [line]
  const text = line.trimStart()
  const indentation = ' '.repeat(Math.min(line.length - text.length, Math.floor(width / 2)))
  return wrap(text, width - indentation.length, textWidth).map((part) => indentation + part)
}

/** Longer bodies are cut. */
const MAX_BYTES = 256 * 1024

/**
 * Formats a body for reading: JSON with indentation, other text unchanged, and anything else as
 * base64.
 */
export function readable(data: Uint8Array): string {
  const body = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  const cutNote = body.length > MAX_BYTES ? `\n… ${bytes(body.length - MAX_BYTES)} more` : ''
  const shown = body.subarray(0, MAX_BYTES)
  if (body.length === 0) return '(empty)'
  if (!isUtf8(body)) {
    return `${bytes(body.length)} that are not text, in base64:\n${shown.toString('base64')}${cutNote}`
  }

  const value = cutNote ? undefined : tryJson(body.toString())
  return typeof value === 'object' && value !== null ? toJson(value, 2) : shown.toString() + cutNote
}
