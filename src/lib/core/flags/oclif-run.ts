// bin/nats.js does not use this file. It serves oclif's own `execute` and `run`, and programs that
// import a command: these call the static `run` of its class.
import {statSync} from 'node:fs'
import {chooseExitCode, type Ending} from '#core/base/compat.ts'

type CommandClass = {id: string; name: string; execute(id: string, argv: string[]): Promise<Ending>}

export async function runForOclif(command: CommandClass, argv: string[]): Promise<unknown> {
  const ending = await command.execute(findId(command), argv)
  // This call is made only for its effect on Node: if the last file that Node has examined was a
  // pipe, such as stdout, `require` does not resolve symbolic links. oclif loads commands through
  // the link dist/commands, so the next one would not find the shared files beside its real folder.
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
