import {createCheckCommand} from '../../../lib/diagnosis/check/command.ts'
import {request} from '../../../lib/diagnosis/check/connection.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class ServerCheckRequest extends createCheckCommand(request) {
  readonly impact = 'writes'
  static override summary = 'Check a service by sending a request'
  static override aliases = ['server:check:req']
  static override examples = examples(
    '--subject weather.london --payload now --match-payload id --response-critical 3s',
  )
}
