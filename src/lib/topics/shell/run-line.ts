import {waitForKey} from '#core/output/live/live-screen.ts'
import {writeStderr} from '#core/output/stdout.ts'
import {createLineEditor, remember} from './history.ts'
import type {Shell} from './shell.ts'

/**
 * Runs a command line, after the user has completed it, and waits until the user has read its
 * output.
 *
 * @returns false if a signal ended the command, and has to end the caller, too
 */
export async function runLine(shell: Shell, given: string): Promise<boolean> {
  const isComplete = given !== '' && !given.endsWith(' ')
  const line = isComplete ? given : await readLine(shell, given)
  if (!line?.trim()) return true

  if (isComplete) writeStderr(`$ ${['nats', ...shell.shownFlags(), line].join(' ')}\n`)
  const code = await shell.run(line)
  if (shell.signal && shell.signal !== 'SIGINT') return false

  if (code !== 'exit') await waitForKey('Press any key to go back')
  return true
}

async function readLine(shell: Shell, given: string): Promise<string | undefined> {
  const editor = createLineEditor(shell)
  const line = await editor.read(given)
  editor.close()
  if (line) remember(shell.context, line)
  return line
}
