import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {latency} from '#topics/bench/kinds/latency.ts'

export default class BenchLatency extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Measure latency at a fixed rate'
  static override description =
    'Each client publishes messages and receives them itself, or with --request sends requests to a service on the subject. Messages are sent on schedule (open loop); latency is measured from the scheduled time.'
  static override examples = examples(
    'bench.orders --rate 2000 --msgs 4000',
    'services.ping --request --rate 500 --duration 1s',
  )
  static override args = latency.args
  static override commonFlags = ['throughput', 'duration', 'size', 'request', 'hgrm']
  static override flags = latency.flags
}
