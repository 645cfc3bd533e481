import {closeSync, fstatSync, openSync, readdirSync, statSync} from 'node:fs'
import {isWindows} from '#core/os/platform.ts'
import {isBackground} from './job.ts'

/** Where a text is printed: a terminal, or else a pipe or file. */
export type Screen = {
  /** Whether this is a terminal. If not, text is written unchanged. */
  terminal: boolean
  colors: boolean
  /** Infinity without a terminal. */
  columns: number
}

const isTerminalByFd: boolean[] = []
export const isTerminal = (fd: 0 | 1 | 2): boolean =>
  (isTerminalByFd[fd] ??= mayBeTerminal(fd) && process.getBuiltinModule('node:tty').isatty(fd))

/** Whether stderr is /dev/null. Nobody reads a hint then, so no request is sent to find one. */
export const isStderrDiscarded = (): boolean => classifyDevice(2) === 'null'

/** Whether stdin is /dev/null, as that of `nats … &` in a script. */
export const hasNoInput = (): boolean => classifyDevice(0) === 'null'

/** Avoids loading node:tty, which takes 4 ms, for pipes, files and /dev/null. */
const mayBeTerminal = (fd: number): boolean => classifyDevice(fd) === 'other'

/** `null` for /dev/null, `other` for any other character device, and undefined for the rest. */
function classifyDevice(fd: number): 'null' | 'other' | undefined {
  try {
    const status = fstatSync(fd)
    if (!status.isCharacterDevice()) return undefined
    return status.rdev === statSync('/dev/null', {throwIfNoEntry: false})?.rdev ? 'null' : 'other'
  } catch {
    return undefined
  }
}

let isBackgroundCache: boolean | undefined

/** Whether the user can type: stdin is a terminal, and this is no background job. */
export function isInputTerminal(): boolean {
  if (!isTerminal(0)) return false
  isBackgroundCache ??= isBackground()
  return !isBackgroundCache
}
export const isOutputTerminal = () => isTerminal(1)
export const isErrorTerminal = () => isTerminal(2)

/**
 * Call this when the program exits, so that the terminal keeps its present mode. Node would restore
 * the mode from the program's start, although the shell, a pager or another command may have
 * changed it since: then a shell no longer shows what is typed. Node does this only while
 * descriptors 0 to 2 are the files that it started with, so they are replaced here.
 */
export function preventTerminalReset(): void {
  if (isWindows || ![0, 1, 2].some(mayBeTerminal)) return
  try {
    const deviceFds = readdirSync('/dev/fd').map(Number).filter(mayBeTerminal)
    const furtherFds = deviceFds.filter((fd) => fd > 2)

    // Fails without a controlling terminal; then no other program uses it either. If stdin is
    // closed, this takes its descriptor.
    openSync('/dev/tty', 'r+')
    // The system would stop a background job that changes the mode.
    const inBackground = isBackground()

    for (const fd of deviceFds.filter((device) => device <= 2)) {
      closeSync(fd)
      // Gets the lowest free descriptor, which is the same one.
      openSync(inBackground ? '/dev/null' : '/dev/tty', 'r+')
    }

    // Node opens another descriptor for a prompt, and also restores the earlier mode through that
    // one. The system would stop a background job for this.
    if (inBackground) for (const fd of furtherFds) closeSync(fd)
  } catch {}
}

/** For `nats shell`, which removes the listeners that a command has added to them. */
export const outputStreams = () => [process.stdout, process.stderr]

/** The properties of stdout (1) or stderr (2). */
export const screen = (fd: 1 | 2): Screen => ({
  terminal: isTerminal(fd),
  get colors() {
    return hasColor(fd)
  },
  get columns() {
    return isTerminal(fd) ? (fd === 1 ? process.stdout : process.stderr).columns || 80 : Infinity
  },
})

/**
 * NO_COLOR (no-color.org) disables colours, FORCE_COLOR enables them; otherwise a terminal has them
 * unless it is dumb.
 */
export function hasColor(fd: 1 | 2): boolean {
  const {NO_COLOR, FORCE_COLOR, TERM} = process.env
  if (NO_COLOR) return false
  return FORCE_COLOR
    ? FORCE_COLOR !== '0' && FORCE_COLOR !== 'false'
    : isTerminal(fd) && TERM !== 'dumb'
}

/** 80 without a terminal. */
export function columns(): number {
  if (isOutputTerminal()) return process.stdout.columns || 80
  return (isErrorTerminal() && process.stderr.columns) || 80
}

/** 24 without a terminal. */
export const rows = (): number => (isOutputTerminal() && process.stdout.rows) || 24
