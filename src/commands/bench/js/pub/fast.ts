import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsPubFast} from '#topics/bench/kinds/js-pub-fast.ts'

export default class BenchJsPubFast extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Benchmark fast batch publishing'
  static override description =
    'The stream stores messages as they arrive and acknowledges periodically. Needs server 2.14.'
  static override examples = examples(
    'bench.orders --create --msgs 1000 --storage memory',
    'bench.orders --create --purge --msgs 1000 --clients 2 --repeat 3',
  )
  static override args = jsPubFast.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'size', 'create', 'replicas']
  static override flags = jsPubFast.flags
}
