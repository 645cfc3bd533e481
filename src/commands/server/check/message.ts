import {createCheckCommand} from '../../../lib/diagnosis/check/command.ts'
import {message} from '../../../lib/diagnosis/check/streams.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class ServerCheckMessage extends createCheckCommand(message) {
  readonly impact = 'reads'
  static override summary = 'Check the last message of a stream'
  static override examples = examples(
    '--stream ORDERS --age-warn 1h --age-critical 2h',
    `--stream ORDERS --subject orders.new --content '"state"'`,
  )
}
