import {onTestFailed, TestRunner} from 'vitest'
import type {Running} from './running.ts'

type Started = {words: readonly string[]; running: Running}

/** Some tests run thousands of commands. The last ones are closest to the failure. */
const MAX_COMMANDS = 10
const MAX_LINE_LENGTH = 300
const MAX_STDERR_LENGTH = 3000

let current: {test: unknown; commands: Started[]} | undefined

/** Adds the stderr of a command to the error of the running test, if that fails. */
export function showOnFailure(words: readonly string[], running: Running): void {
  const test = TestRunner.getCurrentTest()
  if (!test) return

  if (current?.test !== test) {
    const commands: Started[] = []
    current = {test, commands}
    onTestFailed(({task}) => {
      const [error] = task.result?.errors ?? []
      if (error) error.message += commands.map(describe).join('')
    })
  }

  // A command that still runs may be what the test waits for, however early it started.
  const {commands} = current
  const oldest = commands.findIndex((command) => command.running.hasEnded)
  if (commands.length >= MAX_COMMANDS && oldest >= 0) commands.splice(oldest, 1)
  commands.push({words, running})
}

function describe({words, running}: Started): string {
  const stderr = running.stderr().trimEnd()
  if (!stderr) return ''

  const end = stderr.length > MAX_STDERR_LENGTH ? `…${stderr.slice(-MAX_STDERR_LENGTH)}` : stderr
  return `\n\nstderr of ${words.join(' ').slice(0, MAX_LINE_LENGTH)}:\n${end}`
}
