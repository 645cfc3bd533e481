import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {jetstream} from '#topics/diagnosis/check/jetstream.ts'

export default class ServerCheckJetStream extends createCheckCommand(jetstream) {
  readonly impact = 'reads'
  static override summary = "Check an account's JetStream usage"
  static override description =
    'Thresholds are percentages of the limits of the account; without a limit, they are not checked. For the storage and memory of the servers, use `nats server doctor --check storage`.'
  static override aliases = ['server:check:js']
  static override examples = examples('--store-warn 60 --store-critical 80')
  static override commonFlags = ['store-warn', 'store-critical', 'mem-warn', 'mem-critical']
}
