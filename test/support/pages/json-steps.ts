import {interpret} from '../../../src/argv.ts'
import {index} from '../program/build.ts'
import {SIMPLE} from '../run/cli.ts'
import {splitWords} from '../run/shell-words.ts'
import type {Step} from './transcript.ts'

/**
 * Finds the steps of a session whose stdout is the unchanged JSON of a command, with the ID of that
 * command. For a command in the background, this is the `wait` that prints its output.
 */
export function findJsonSteps(parts: (Step | string)[]): Map<Step, string> {
  const found = new Map<Step, string>()
  const background: string[] = []
  for (const step of parts.filter((part) => typeof part !== 'string')) {
    if (step.command.endsWith(' &')) {
      background.push(step.command.slice(0, -2))
      continue
    }

    const line = step.command === 'wait' ? background.shift() : step.command
    const id = line && findJsonCommand(line)
    if (id) found.set(step, id)
  }

  return found
}

function findJsonCommand(line: string): string | undefined {
  const [program, ...words] = splitWords(line)
  if (!SIMPLE.test(line) || program !== 'nats' || !words.includes('--json')) return undefined

  try {
    const request = interpret(words, index)
    // The output of a plugin is its own.
    return request.kind === 'run' && request.id !== 'plugins:run' ? request.id : undefined
  } catch {
    // Sessions also show what happens if there is no such command.
    return undefined
  }
}
