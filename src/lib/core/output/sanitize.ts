// Text from a server or a message must not control the user's terminal. So every plain string is
// sanitized on its way to a terminal, and only a `Span` can carry escape codes, such as colours.
import type {ChalkInstance} from 'chalk'
import {hasColor, type Screen} from './terminal.ts'

/**
 * Characters that control a terminal or change how text is displayed: control characters (C0
 * without tab and newline, DEL, C1), direction marks (Unicode TR 9), line and paragraph separators,
 * and lone surrogates.
 */
const UNSAFE =
  /[\0-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]/gu

/**
 * Makes other people's text safe for a terminal by showing control characters: `\u001b` as `␛`,
 * those beyond ASCII by their number, `\u202e`. JSON keeps its meaning.
 */
export function sanitize(text: string): string {
  return text.replace(UNSAFE, (character) => {
    const code = character.charCodeAt(0)
    return code < 0x20
      ? String.fromCharCode(0x2400 + code)
      : `\\u${code.toString(16).padStart(4, '0')}`
  })
}

/**
 * Text with styles or a layout, which is rendered only when its screen is known. Only spans may
 * contain escape codes, so the code that creates a span must sanitize any text from outside the
 * program.
 */
export class Span {
  /** Renders the text, in pieces so that a long one need not be joined. */
  readonly renderPieces: (screen: Screen) => Iterable<string>

  constructor(pieces: (screen: Screen) => Iterable<string>) {
    this.renderPieces = pieces
  }

  /** For a pipe or file. */
  toString(): string {
    return [...this.renderPieces({terminal: false, colors: false, columns: Infinity})].join('')
  }
}

/** Anything that can be printed. */
export type Text = string | Span

/** Renders a text for a screen. For a terminal, strings are sanitized. */
export function* renderText(text: Text, screen: Screen): Iterable<string> {
  // Do not test the class: help is in another bundle with its own copy.
  if (typeof text !== 'string') yield* text.renderPieces(screen)
  else yield screen.terminal ? sanitize(text) : text
}

/**
 * Renders output for stdout or stderr. On a terminal, bytes are treated as text; otherwise they are
 * unchanged.
 */
export function* renderBytes(chunk: Text | Uint8Array, screen: Screen): Iterable<Uint8Array> {
  if (chunk instanceof Uint8Array && !screen.terminal) {
    yield chunk
  } else {
    const text = chunk instanceof Uint8Array ? Buffer.from(chunk).toString() : chunk
    for (const piece of renderText(text, screen)) yield Buffer.from(piece)
  }
}

const concatenate = (parts: Text[]): Span =>
  new Span(function* (screen) {
    for (const part of parts) yield* renderText(part, screen)
  })

/** A template that keeps the styles of its values: styled`nats: ${red('error:')} ${message}`. */
export function styled(strings: TemplateStringsArray, ...values: (Text | number)[]): Span {
  const parts = strings.flatMap((string, i): Text[] => {
    const value = values[i] ?? ''
    return [string, typeof value === 'number' ? String(value) : value]
  })
  return concatenate(parts)
}

/** Joins texts and keeps their styles. */
export const join = (texts: Text[], separator: string): Span =>
  concatenate(texts.flatMap((text, i) => (i === 0 ? [text] : [separator, text])))

type Paint = (text: string) => string

/** Erases the current line of a terminal. In a pipe or file, it is empty. */
export const clearLine: Span = new Span(({terminal}) => (terminal ? ['\r\u001b[K'] : []))

export const clearScreen: Span = new Span(({terminal}) =>
  terminal ? ['\u001b[H\u001b[2J\u001b[3J'] : [],
)

/** `hasColor` decides about colours, not chalk. */
async function loadChalk(): Promise<ChalkInstance> {
  const {Chalk} = await import('chalk')
  return new Chalk({level: 1})
}

export type Styles = Record<
  'red' | 'yellow' | 'green' | 'cyan' | 'bold' | 'inverse',
  (text: Text) => Text
>

const unstyled = (text: Text): Text => text

/** Loads chalk only if stdout or stderr has colours. */
export async function styles(): Promise<Styles> {
  if (!hasColor(1) && !hasColor(2)) {
    return {
      red: unstyled,
      yellow: unstyled,
      green: unstyled,
      cyan: unstyled,
      bold: unstyled,
      inverse: unstyled,
    }
  }

  const {red, yellow, green, cyan, bold, inverse} = await loadChalk()
  const style = (paint: Paint) => (text: Text) =>
    new Span((screen) => {
      const shown = [...renderText(text, screen)].join('')
      return [screen.colors ? paint(shown) : shown]
    })

  return {
    red: style(red),
    yellow: style(yellow),
    green: style(green),
    cyan: style(cyan),
    bold: style(bold),
    inverse: style(inverse),
  }
}

// The command knows the scheme (--colors, NATS_COLOR, the context), and table.ts needs it. Both
// import this file, so a command can set it without loading the code for tables.
let findScheme = () => ''

/** Sets how to find the color scheme of tables. It is looked up when a table is printed. */
export function useColorScheme(find: () => string): void {
  findScheme = find
}

export const colorScheme = (): string => findScheme()

/** A span from one function. Its result is printed as it is, so the function must sanitize it. */
export const createSpan = (render: (screen: Screen) => string): Span =>
  new Span((screen) => [render(screen)])
