import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {request} from '#topics/diagnosis/check/connection.ts'

export default class ServerCheckRequest extends createCheckCommand(request) {
  readonly impact = 'writes'
  static override summary = 'Check a service by sending a request'
  static override aliases = ['server:check:req']
  static override examples = examples(
    '--subject weather.london --payload now --match-payload id --response-critical 3s',
  )
  static override commonFlags = ['subject', 'payload', 'match-payload', 'response-critical']
}
