import {quoteForShell} from '#core/base/text.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import type {Styles, Text} from '#core/output/sanitize.ts'

/** Columns and lines of the part of the window that a view fills. */
export type Size = {width: number; height: number}

/** The keyboard keys of actions and prompts. Each has the same meaning everywhere. */
export const KEYS = {
  '/': 'filter',
  a: 'add',
  d: 'delete',
  e: 'edit',
  f: 'find',
  g: 'go to',
  l: 'new leader',
  p: 'pause',
  u: 'resume',
  w: 'download',
  x: 'purge',
  y: 'replay',
} as const
export type ActionKey = keyof typeof KEYS

/**
 * A command line for what is selected. If it ends with a space, the user completes it, or confirms
 * it with Return. Any other line runs at once, so its command must ask before it changes anything.
 */
export type KeyAction = {key: ActionKey; line: string}

/**
 * A command line with existing names, which may look like flags or contain spaces. Put real flags
 * into `command`: `formatCommandLine('stream edit --interactive', name)`.
 */
export const formatCommandLine = (command: string, ...names: string[]): string =>
  [
    command,
    ...(names.some((name) => name.startsWith('-')) ? ['--'] : []),
    ...names.map(quoteForShell),
  ].join(' ')

/** A key that asks for a text. */
export type Prompt = {
  key: ActionKey
  /** What to type: `sequence or time`. */
  label: string
  /** The text that is filled in when the prompt opens. */
  initial: () => string
  /** @throws UsageError for an invalid text */
  apply: (text: string, interrupt: AbortSignal) => void | Promise<void>
}

/** The text of a problem in a list. Its marks show the severity without colours, too. */
export const problemCell = (problem: Problem | undefined): string =>
  problem ? `${problem.severity === 'critical' ? '!!' : '!'} ${problem.evidence}` : ''

/** The content below the title. */
export interface View {
  /** For the title: `12, by lag`. */
  readonly caption: string
  readonly prompts: Prompt[]
  readonly actions: KeyAction[]
  /** Other keys, for the help: `s: sort by name, lag`. */
  readonly keys: string[]
  /** What is wrong with the selected item. */
  readonly problem?: Problem | undefined
  /** Whether something was read, so that keys can move in it. */
  readonly isReady: boolean
  /** What to do if there is nothing to show. */
  readonly empty: string
  /** The page of the selected item; undefined if selecting it does something else. */
  open?(): BrowsePage | undefined
  /** Reads what is visible. */
  load(size: Size): Promise<void>
  /** Returns no lines if there is nothing to show. */
  draw(size: Size, styles: Styles): Text[]
  /**
   * Handles a key, and returns whether `load` must run again; undefined for a key that the view
   * does not know.
   */
  press(key: string, size: Size): boolean | undefined
}

/** A title with one view, or several that Tab switches between. */
export type BrowsePage = {title: string; tabs: {[label: string]: () => View}}

/** A page with only one view. */
export const createPage = (title: string, view: () => View): BrowsePage => ({
  title,
  tabs: {'': view},
})

/** How far a key moves in a list or text with this many visible lines. */
export function getScrollDistance(key: string, lines: number): number | undefined {
  const distances: {[key: string]: number} = {
    up: -1,
    k: -1,
    down: 1,
    j: 1,
    pageup: -lines,
    'ctrl+b': -lines,
    pagedown: lines,
    'ctrl+f': lines,
    home: -Infinity,
    end: Infinity,
  }
  return distances[key]
}
