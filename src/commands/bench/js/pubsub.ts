import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsPubsub} from '#topics/bench/kinds/js-pubsub.ts'

export default class BenchJsPubsub extends KindCommand {
  readonly impact = 'writes'
  override readonly impactOfFlags = {purge: 'deletes', 'find-rate': 'deletes'} as const
  static override summary = 'Check that every acknowledged message is delivered'
  static override description =
    'Publishers store numbered messages at a rate, and each subscriber reads all of them with its own durable consumer. Both continue through lost connections and elections. Reports the latency, the longest pauses, and messages that were lost, stored twice, redelivered or out of order. If an acknowledged message is never delivered, the exit code is 9.'
  static override examples = examples(
    'bench.orders --create --rate 2000 --duration 1s',
    'bench.orders --create --dedup --rate 0 --msgs 10k --clients 2 --html report.html',
  )
  static override args = jsPubsub.args
  static override commonFlags = ['throughput', 'duration', 'subscribers', 'size', 'create']
  static override flags = jsPubsub.flags
}
