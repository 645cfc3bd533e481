import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsOrdered} from '#topics/bench/kinds/js-ordered.ts'

export default class BenchJsOrdered extends KindCommand {
  readonly impact = 'reads'
  override readonly impactOfFlags = {purge: 'deletes'} as const
  static override summary = 'Benchmark ordered consumers'
  static override description = 'Each client reads the whole stream with its own ordered consumer.'
  static override examples = [
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js ordered --msgs 1000 --clients 2',
  ]
  static override args = jsOrdered.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'stream']
  static override flags = jsOrdered.flags
}
