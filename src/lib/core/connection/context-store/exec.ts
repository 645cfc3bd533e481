// `server exec` runs a command with temporary servers, and sets NATS_URL to them. The context that
// the user has selected is for other servers, so it is hidden from the commands inside. A context
// that one of these commands selects does apply.
import {parsePlainJson} from '#core/base/json.ts'
import {readTextIfExists, replaceFile} from '#core/os/files.ts'
import {configFolder} from '#core/os/platform.ts'

/** The variable in which `server exec` describes its servers to the commands that run inside it. */
export const EXEC_VARIABLE = 'NATS_SERVER_EXEC'

export type ExecSession = {
  /** The configuration folder of `server exec` itself. Only its selected context is hidden. */
  configFolder: string
  /**
   * A temporary file with the name of the context that a command has selected since the servers
   * started.
   */
  selectionFile: string
  /**
   * The ports of the servers, and the password of the user `sys`. Missing if the system account has
   * no user.
   */
  system?: {ports: number[]; password: string}
}

/** Returns undefined outside of `server exec`. */
export function readExecSession(): ExecSession | undefined {
  const text = process.env[EXEC_VARIABLE]
  return text ? (parsePlainJson(text) as ExecSession) : undefined
}

/**
 * Whether the selected context is hidden, because `recordSelection` has not recorded it. Nothing is
 * hidden from a script that has its own configuration folder, or has removed NATS_URL.
 */
export function isHiddenByExec(name: string): boolean {
  const session = readExecSession()
  if (!process.env.NATS_URL || session?.configFolder !== configFolder()) return false
  return readTextIfExists(session.selectionFile) !== name
}

/** Makes a context that is selected inside of `server exec` apply there. */
export function recordSelection(name: string): void {
  const session = readExecSession()
  if (session?.configFolder !== configFolder()) return
  try {
    replaceFile(session.selectionFile, name)
  } catch (error) {
    // A background process can outlive `server exec` and its files.
    if (readTextIfExists(session.selectionFile) !== undefined) throw error
  }
}
