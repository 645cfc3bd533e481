import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {message} from '#topics/diagnosis/check/streams.ts'

export default class ServerCheckMessage extends createCheckCommand(message) {
  readonly impact = 'reads'
  static override summary = 'Check the last message of a stream'
  static override examples = examples(
    '--stream ORDERS --age-warn 1h --age-critical 2h',
    `--stream ORDERS --subject orders.new --content '"state"'`,
  )
  static override commonFlags = ['stream', 'subject', 'age-warn', 'age-critical', 'content']
}
