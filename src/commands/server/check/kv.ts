import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {kv} from '#topics/diagnosis/check/streams.ts'

export default class ServerCheckKv extends createCheckCommand(kv) {
  readonly impact = 'reads'
  static override summary = 'Check a key-value bucket'
  static override examples = examples('--bucket CONFIG --key app.theme')
  static override commonFlags = ['bucket', 'key', 'values-warn', 'values-critical']
}
