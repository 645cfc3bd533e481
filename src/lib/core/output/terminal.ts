import {closeSync, fstatSync, openSync, readdirSync, statSync} from 'node:fs'
import {isWindows} from '#core/os/platform.ts'
import {isBackground} from './job.ts'

export type Screen = {
  /** Whether this is a terminal. If not, text is written unchanged. */
  terminal: boolean
  colors: boolean
  /** Infinity without a terminal. */
  columns: number
}

const known: boolean[] = []
export const isTerminal = (fd: 0 | 1 | 2): boolean =>
  (known[fd] ??= isDevice(fd) && process.getBuiltinModule('node:tty').isatty(fd))

/** Whether stderr is /dev/null. Nobody reads a hint then, so no request is sent to find one. */
export const isStderrDiscarded = (): boolean => findDevice(2) === 'null'

/** Avoids loading node:tty, which takes 4 ms, for pipes, files and /dev/null. */
const isDevice = (fd: number): boolean => findDevice(fd) === 'other'

function findDevice(fd: number): 'null' | 'other' | undefined {
  try {
    const status = fstatSync(fd)
    if (!status.isCharacterDevice()) return undefined
    return status.rdev === statSync('/dev/null', {throwIfNoEntry: false})?.rdev ? 'null' : 'other'
  } catch {
    return undefined
  }
}

let background: boolean | undefined

/** Whether the user can type: stdin is a terminal, and this is no background job. */
export function isInputTerminal(): boolean {
  if (!isTerminal(0)) return false
  background ??= isBackground()
  return !background
}
export const isOutputTerminal = () => isTerminal(1)
export const isErrorTerminal = () => isTerminal(2)

/**
 * Leaves the terminal as it is when the program ends. Node would restore the mode from the
 * program's start, although the shell, a pager or another command may have changed it since: then a
 * shell no longer shows what is typed. Node does this only for the files that it started with, so
 * other descriptors of the same terminal replace them.
 */
export function leaveTerminal(): void {
  if (isWindows || ![0, 1, 2].some(isDevice)) return
  try {
    const devices = readdirSync('/dev/fd').map(Number).filter(isDevice)
    const streams = devices.filter((fd) => fd > 2)

    // Fails without a controlling terminal; then no other program uses it either. If stdin is
    // closed, this takes its descriptor.
    openSync('/dev/tty', 'r+')
    // The system would stop a background job that changes the mode.
    const inBackground = isBackground()

    for (const fd of devices.filter((device) => device <= 2)) {
      closeSync(fd)
      // Gets the lowest free descriptor, which is the same one.
      openSync(inBackground ? '/dev/null' : '/dev/tty', 'r+')
    }

    // After a prompt, Node also restores the mode that the terminal had before it.
    if (inBackground) for (const fd of streams) closeSync(fd)
  } catch {}
}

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
