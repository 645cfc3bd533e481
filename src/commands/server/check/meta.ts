import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {meta} from '#topics/diagnosis/check/servers.ts'

export default class ServerCheckMeta extends createCheckCommand(meta) {
  readonly impact = 'reads'
  static override summary = 'Check the JetStream meta cluster'
  static override aliases = ['server:check:raft']
  static override description =
    'Requires the system account. If several clusters share that account, such as a hub and its leaf nodes, choose one with `--js-domain`.'
  static override examples = examples('--expect 3 --lag-critical 100 --seen-critical 10s')
  static override commonFlags = ['expect', 'lag-critical', 'seen-critical']
}
