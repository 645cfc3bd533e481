import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {sub} from '#topics/bench/kinds/sub.ts'

export default class BenchSub extends KindCommand {
  readonly impact = 'reads'
  static override summary = 'Benchmark subscribing'
  static override description =
    'Each client expects all messages. A run starts with the first message: start the subscribers first, then `nats bench pub` on the same subject.'
  static override examples = examples(
    'bench.orders --msgs 1k & nats bench pub bench.orders --duration 3s --rate 1k; wait',
  )
  static override args = sub.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'multisubject']
  static override flags = sub.flags
}
