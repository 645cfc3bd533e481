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

/**
 * Whether this is a background job, as with `nats … &` or `timeout` in a script. The system would
 * stop it as soon as it reads from the terminal or changes its mode, and then only SIGKILL ends it.
 */
export function isBackground(): boolean {
  try {
    const [group, foreground = 0] = processGroups()
    // This is negative without a controlling terminal.
    return foreground > 0 && foreground !== group
  } catch {
    // Windows has no process groups.
    return false
  }
}
