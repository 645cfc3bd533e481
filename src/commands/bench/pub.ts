import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {pub} from '#topics/bench/kinds/pub.ts'

export default class BenchPub extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Benchmark publishing'
  static override description =
    'A message counts when the server has received it: a PING follows each block of messages, and its round trip is the latency. With --rate, messages are sent on schedule, and latency is measured from the scheduled time.'
  static override examples = examples(
    'bench.orders --msgs 100k --size 1KiB --clients 2',
    'bench.orders --rate 50k --duration 1s --json',
    'bench.orders --multisubject --multisubjectmax 1000 --repeat 3 --html pub.html',
  )
  static override args = pub.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'throughput', 'size']
  static override flags = pub.flags
}
