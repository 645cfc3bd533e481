import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsPubSync} from '#topics/bench/kinds/js-pub-sync.ts'

export default class BenchJsPubSync extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Benchmark synchronous publishing to a stream'
  static override description =
    'Each client waits for the acknowledgement of a message before it publishes the next one.'
  static override examples = examples(
    'bench.orders --create --msgs 1000 --storage memory',
    'bench.orders --create --purge --msgs 1000 --clients 2 --repeat 3',
  )
  static override args = jsPubSync.args
  static override commonFlags = ['msgs', 'clients', 'size', 'create', 'replicas']
  static override flags = jsPubSync.flags
}
