import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsPubAtomic} from '#topics/bench/kinds/js-pub-atomic.ts'

export default class BenchJsPubAtomic extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Benchmark atomic batch publishing'
  static override aliases = ['bench:js:pub:batch']
  static override description =
    'A stream stores either all messages of a batch or none. Each client sends one batch at a time. Needs server 2.12.'
  static override examples = examples(
    'bench.orders --create --msgs 1000 --storage memory',
    'bench.orders --create --purge --msgs 1000 --clients 2 --repeat 3',
  )
  static override args = jsPubAtomic.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'size', 'create', 'replicas']
  static override flags = jsPubAtomic.flags
}
