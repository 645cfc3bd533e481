import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsGetSync} from '#topics/bench/kinds/js-get-sync.ts'

export default class BenchJsGetSync extends KindCommand {
  readonly impact = 'reads'
  static override summary = 'Benchmark direct gets, one at a time'
  static override description =
    'Each client reads a part of the stream by sequence, with direct gets if the stream allows them.'
  static override examples = [
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js get sync --msgs 1000 --clients 2',
  ]
  static override args = jsGetSync.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'stream']
  static override flags = jsGetSync.flags
}
