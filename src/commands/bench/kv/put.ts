import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {kvPut} from '#topics/bench/kinds/kv-put.ts'

export default class BenchKvPut extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Benchmark key-value writes'
  static override description =
    'Writes the keys 0, 1 and so on. Each client writes one key at a time. The bucket is created if it does not exist.'
  static override examples = examples(
    '--msgs 1000 --storage memory',
    '--msgs 1000 --bucket BENCH --history 3 --randomize 100 --clients 2',
  )
  static override args = kvPut.args
  static override commonFlags = ['msgs', 'clients', 'size', 'bucket', 'replicas']
  static override flags = kvPut.flags
}
