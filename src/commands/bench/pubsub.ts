import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {pubsub} from '#topics/bench/kinds/pubsub.ts'

export default class BenchPubsub extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Benchmark publishing and delivery together'
  static override description =
    'Each message contains its publisher, number and time. Each subscriber expects all messages; missing ones count as lost, repeated ones as duplicates.'
  static override examples = examples(
    'bench.orders --msgs 100k --clients 2 --subscribers 2',
    'bench.orders --rate 10k --duration 1s --hgrm delivery.hgrm',
  )
  static override args = pubsub.args
  static override commonFlags = ['msgs', 'clients', 'subscribers', 'throughput', 'size']
  static override flags = pubsub.flags
}
