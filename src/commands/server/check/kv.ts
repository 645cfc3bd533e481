import {createCheckCommand} from '../../../lib/topics/diagnosis/check/command.ts'
import {kv} from '../../../lib/topics/diagnosis/check/streams.ts'

export default class ServerCheckKv extends createCheckCommand(kv) {
  readonly impact = 'reads'
  static override summary = 'Check a key-value bucket'
  static override examples = ['<%= config.bin %> <%= command.id %> --bucket CONFIG --key app.theme']
}
