import {readFileSync} from 'node:fs'

/** The process group of this program, and the one in the foreground. */
function processGroups(): number[] {
  try {
    // The program's name, in parentheses, may contain any character: see proc_pid_stat(5).
    const fields = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    return [Number(fields[2]), Number(fields[5])]
  } catch {
    const {execFileSync} = process.getBuiltinModule('node:child_process')
    const list = execFileSync('ps', ['-o', 'pgid=,tpgid=', '-p', String(process.pid)], {
      encoding: 'utf8',
    })
    return list.trim().split(/\s+/).map(Number)
  }
}

/** Undefined without a controlling terminal, and on Windows, which has no process groups. */
export function findJobState(): 'foreground' | 'background' | undefined {
  try {
    const [group, foreground = 0] = processGroups()
    // This is negative without a controlling terminal.
    if (foreground <= 0) return undefined
    return foreground === group ? 'foreground' : 'background'
  } catch {
    return undefined
  }
}

/**
 * Whether this is a background job, as with `nats … &` or `timeout` in a script. The system would
 * stop it as soon as it reads from the terminal or changes its mode, and then only SIGKILL ends it.
 */
export const isBackground = (): boolean => findJobState() === 'background'
