import type {FlagShape} from '#core/base/flag-words.ts'
import type {ConnectionPool} from '#core/connection/connections.ts'

/** Information about the program for commands such as `cheat`. */
export type RunningProgram = {
  /** `names` maps aliases to names. */
  commands: {children: Record<string, Topic>; names: Record<string, string>}
  /** Reads a file of the build, such as the help of a command. */
  readFile: (name: string) => string
  /** Runs a command line in this process, and returns its exit code. */
  run: (argv: string[], session: ShellSession) => Promise<number>
  /** Completes the last word. Returns `files` or `folders` if it can be one. */
  complete: (words: string[]) => Promise<{value: string}[] | 'files' | 'folders'>
  /** Starts this program: `node bin/nats.js`. */
  command: string[]
  session?: ShellSession
}

/** The session of `nats shell`, which its commands share. */
export type ShellSession = ConnectionPool & {
  /** The words that it puts in front of each command line. */
  readonly flags: string[]
  /** Runs a line with the command `id` in its own process. */
  runApart(id: string, argv: string[]): Promise<number>
}

/** The variable with `ShellSession.flags` as JSON, for the commands of a line with a pipe. */
export const SHELL_FLAGS = 'NATS_SHELL_FLAGS'

/**
 * The variable with the arguments of `runApart`, encoded as in URLs, because all users can read the
 * arguments of a process.
 */
export const SHELL_ARGUMENTS = 'NATS_SHELL_ARGUMENTS'

export type Topic = {
  id?: string
  summary: string
  hidden?: boolean
  children: Record<string, Topic>
  /** The flags that it takes before its command. */
  flags?: Record<string, FlagShape>
}
