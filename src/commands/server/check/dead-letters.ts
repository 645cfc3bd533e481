import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {deadLetters} from '#topics/diagnosis/check/dead-letters.ts'

export default class ServerCheckDeadLetters extends createCheckCommand(deadLetters) {
  readonly impact = 'reads'
  static override summary = 'Check the number of dead letters'
  static override description =
    'Counts the messages that consumers gave up on, and that nobody has replayed or dropped since. Critical if no stream keeps them: see `nats dead-letters setup`.'
  static override examples = examples(
    '--letters-warn 1 --letters-critical 100',
    '--stream ORDERS --letters-critical 1',
  )
  static override commonFlags = ['stream', 'consumer', 'letters-warn', 'letters-critical']
}
