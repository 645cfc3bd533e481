import {KindCommand} from '#topics/bench/commands/command.ts'
import {kvGet} from '#topics/bench/kinds/kv-get.ts'

export default class BenchKvGet extends KindCommand {
  readonly impact = 'reads'
  static override summary = 'Benchmark key-value reads'
  static override description =
    'Reads the keys 0, 1 and so on, which `nats bench kv put` writes. Each client reads one key at a time. A missing key counts as an error.'
  static override examples = [
    'nats bench kv put --msgs 1000 && nats bench kv get --msgs 1000 --clients 2',
  ]
  static override args = kvGet.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'bucket', 'randomize']
  static override flags = kvGet.flags
}
