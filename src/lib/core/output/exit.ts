import {fstatSync} from 'node:fs'
import {isWindows} from '#core/os/platform.ts'
import {findJobState, isBackground} from './job.ts'
import {hasNoInput, isTerminal} from './terminal.ts'

export const CODE_OF_SIGINT = 130

/**
 * A script can redirect all three streams, and still get Ctrl+C. But if stdout is a pipe too, a
 * program probably runs this one, and wants its exit code.
 */
function hasTerminal(): boolean {
  if (([0, 1, 2] as const).some(isTerminal)) return true
  const output = fstatSync(1)
  return !output.isFIFO() && !output.isSocket() && findJobState() === 'foreground'
}

/**
 * Whether a SIGINT means Ctrl+C, and not the `kill -INT $!` of a script. A command that is started
 * with `&` is a background job, or else has /dev/null as its stdin.
 */
export const isReachedByCtrlC = (): boolean => hasTerminal() && !hasNoInput() && !isBackground()

/**
 * Ends the process. After Ctrl+C, bash stops a script only if its command has died from SIGINT, so
 * in a terminal that replaces the exit code 130. Shells show 130 for both.
 */
export function exitProcess(code: number): never {
  // The system does not let process 1 die from its own signal.
  const canDie = !isWindows && process.pid !== 1
  if (code === CODE_OF_SIGINT && canDie && hasTerminal()) {
    restoreStreams()
    // The earlier listeners clean up first.
    process.on('exit', () => {
      process.removeAllListeners('SIGINT')
      process.kill(process.pid, 'SIGINT')
    })
  }
  return process.exit(code)
}

/** The runtime does this when it exits, but not when a signal kills it. */
function restoreStreams(): void {
  if (isTerminal(0) && !isBackground() && process.stdin.isRaw) process.stdin.setRawMode(false)
  if (EXECUTABLE === 'bun') return

  // Node leaves shared pipes non-blocking. Its only public way back is to pass them to a program.
  process.getBuiltinModule('node:child_process').spawnSync(':', {shell: true, stdio: 'inherit'})
}
