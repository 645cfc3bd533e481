import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {rmSync} from 'node:fs'
import type {Socket} from 'node:net'
import {text} from 'node:stream/consumers'
import {CliError} from '#core/base/errors.ts'
import {backgroundSpawnOptions, isWindows} from '#core/os/platform.ts'

// Waits for the end of the pipe, then kills the process group $1 and removes the folder $2, if
// given.
const CLEANUP_SCRIPT =
  'read -r _; [ -z "$1" ] || kill -9 "-$1"; [ -z "$2" ] || rm -rf "$2" || { sleep 1; rm -rf "$2"; }'

/**
 * Ends a process and removes a folder when this program ends, even by SIGKILL: a shell waits for
 * the end of a pipe that only this program holds open. On Windows, the folder remains if this
 * program is killed.
 *
 * @param child a process started with the options of `backgroundSpawnOptions`
 * @param folder can also be a file
 * @returns `release`, which cancels this, and leaves the process and the folder as they are
 */
export function cleanUpAtExit({child, folder}: {child?: ChildProcess; folder?: string}): {
  release(): void
} {
  if (isWindows) {
    const end = () => {
      child?.kill()
      try {
        if (folder) rmSync(folder, {recursive: true, force: true, maxRetries: 5})
      } catch {
        // A file is still in use; the system cleans up temporary files.
      }
    }

    process.on('exit', end)
    return {release: () => process.off('exit', end)}
  }

  const shell = spawn(
    '/bin/sh',
    // `guard` becomes $0, the name of the script.
    ['-c', CLEANUP_SCRIPT, 'guard', child?.pid ? String(child.pid) : '', folder ?? ''],
    {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
      cwd: '/',
      env: {PATH: '/usr/bin:/bin'},
    },
  )

  // If the shell cannot start, continue without it.
  shell.on('error', () => {})
  shell.stdin?.on('error', () => {})
  shell.unref()
  // Bun has no such function for pipes.
  ;(shell.stdin as Partial<Socket> | undefined)?.unref?.()
  return {release: () => void shell.kill('SIGKILL')}
}

/**
 * Runs a system program, and returns its output.
 *
 * @throws CliError with its errors
 */
export async function runTool(command: string, args: string[], cwd?: string): Promise<string> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    ...backgroundSpawnOptions(),
    cwd,
    env: {...process.env, LC_ALL: 'C', DEBIAN_FRONTEND: 'noninteractive'},
  })

  const cleanup = cleanUpAtExit({child})
  const outputs = Promise.all([text(child.stdout), text(child.stderr)])
  // If the program cannot start, nothing awaits `outputs`. This avoids an unhandled rejection.
  outputs.catch(() => {})

  try {
    const [code, signal] = await once(child, 'close').catch((cause: NodeJS.ErrnoException) => {
      throw new CliError(
        `${command}: ${cause.code === 'ENOENT' ? 'not on this machine' : cause.message}`,
        {cause},
      )
    })

    const [stdout, stderr] = await outputs
    if (code === 0) return stdout
    throw new CliError(
      `${command} ${code === null ? `was killed by ${signal}` : `failed: ${summarizeErrors(stderr)}`}`,
    )
  } finally {
    cleanup.release()
  }
}

/** The errors of apt without its warnings, or the whole text of other programs. */
function summarizeErrors(stderr: string): string {
  const lines = stderr.trim().split('\n')
  const errors = lines.filter((line) => line.startsWith('E: ')).map((line) => line.slice(3))
  return (errors.length ? errors : lines).join('; ')
}
