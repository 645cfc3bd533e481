import {spawn} from 'node:child_process'

// Ends the process group when the pipe to stdin closes. The shell gives background jobs /dev/null
// as stdin, so the pipe is moved to descriptor 3.
const SCRIPT = 'exec 3<&0 < /dev/null; (cat <&3; kill 0) > /dev/null 2>&1 & exec "$@" 3<&-'

/**
 * Starts a program in a process group that ends with this process, even if that is killed with
 * SIGKILL, or ends because the reader of its output exits. `stdin.end()` stops the group. Windows
 * has no process groups.
 *
 * @param {string} command
 * @param {string[]} args
 * @param {import('node:child_process').SpawnOptions} [options]
 */
export function spawnOnLeash(command, args, {stdout = 'pipe', stderr = 'pipe', ...options} = {}) {
  const stdio = ['pipe', stdout, stderr]
  if (process.platform === 'win32') return spawn(command, args, {...options, stdio})

  const child = spawn('sh', ['-c', SCRIPT, 'sh', command, ...args], {
    ...options,
    stdio,
    detached: true,
  })
  child.stdin.on('error', () => {})
  child.on('exit', () => child.stdin.end())
  return child
}
