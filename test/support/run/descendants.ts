import {spawnSync} from 'node:child_process'
import {existsSync, readdirSync, readFileSync} from 'node:fs'

/** The processes that a process has started, directly or through others. */
export const listDescendants = (pid: number): number[] =>
  listChildren(pid).flatMap((child) => [child, ...listDescendants(child)])

const listChildren = (pid: number): number[] => (readChildren(pid).match(/\d+/g) ?? []).map(Number)

function readChildren(pid: number): string {
  if (!existsSync('/proc/self/task')) {
    return spawnSync('pgrep', ['-P', String(pid)], {encoding: 'utf8'}).stdout ?? ''
  }

  try {
    return readdirSync(`/proc/${pid}/task`)
      .map((thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8'))
      .join(' ')
  } catch {
    // The process has ended.
    return ''
  }
}
