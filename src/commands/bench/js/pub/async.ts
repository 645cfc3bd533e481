import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsPubAsync} from '#topics/bench/kinds/js-pub-async.ts'

export default class BenchJsPubAsync extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Benchmark asynchronous publishing to a stream'
  static override description =
    'Each client has up to --batch messages (at most 64 MiB) waiting for an acknowledgement. Messages that are not acknowledged are sent again and counted as retries; their latency includes all attempts.'
  static override examples = examples(
    'bench.orders --create --msgs 1000 --storage memory',
    'bench.orders --create --purge --msgs 1000 --clients 2 --repeat 3',
  )
  static override args = jsPubAsync.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'size', 'create', 'replicas']
  static override flags = jsPubAsync.flags
}
