import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {credential} from '#topics/diagnosis/check/connection.ts'

export default class ServerCheckCredential extends createCheckCommand(credential) {
  readonly impact = 'reads'
  static override summary = 'Check when credentials expire'
  static override examples = examples(
    '--credential prod.creds --validity-warn 30d --validity-critical 7d',
  )
  static override commonFlags = ['credential', 'validity-warn', 'validity-critical']
}
