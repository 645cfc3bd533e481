// Runs a command for stock oclif, whose `execute` and `run` call the static `run` of its class.
import {statSync} from 'node:fs'
import {chooseExitCode, type Ending} from '#core/base/compat.ts'

type CommandClass = {id: string; name: string; execute(id: string, argv: string[]): Promise<Ending>}

export async function runForOclif(command: CommandClass, argv: string[]): Promise<unknown> {
  const ending = await command.execute(findId(command), argv)
  // If the last file that Node has examined was a pipe, such as stdout, `require` does not resolve
  // links. The next command, from the link dist/commands, would not find its chunks.
  statSync(process.execPath)

  const exit = chooseExitCode(ending)
  if (exit === 0) return ending.result

  // Like oclif's ExitError, which ends the process without a further message.
  const details = {code: 'EEXIT', oclif: {exit}, skipOclifErrorHandling: true}
  throw Object.assign(new Error(`EEXIT: ${exit}`), details)
}

/** oclif sets the ID when it loads a class. Otherwise the name has it: `KvGet` is `kv:get`. */
function findId(command: CommandClass): string {
  if (Object.hasOwn(command, 'id')) return command.id
  const words = command.name.match(/[A-Z][a-z]*/g) ?? []
  return words.join(':').toLowerCase()
}
