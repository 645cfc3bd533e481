import {createCheckCommand} from '../../../lib/diagnosis/check/command.ts'
import {credential} from '../../../lib/diagnosis/check/connection.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class ServerCheckCredential extends createCheckCommand(credential) {
  readonly impact = 'reads'
  static override summary = 'Check when credentials expire'
  static override examples = examples(
    '--credential prod.creds --validity-warn 30d --validity-critical 7d',
  )
}
