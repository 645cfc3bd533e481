import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsConsume} from '#topics/bench/kinds/js-consume.ts'

export default class BenchJsConsume extends KindCommand {
  readonly impact = 'deletes'
  static override summary = 'Benchmark a durable consumer'
  static override description =
    'All clients share one durable consumer. Each keeps up to --batch messages requested, and requests more when half of them have arrived. Acknowledgements are sent in bulk.\n\nThe latency is the time from storing a message to the end of --sleep. It leaves out messages from before the run, so it needs a publisher. The backlog is what is pending or unacknowledged at the end.'
  static override examples = [
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js consume --msgs 1000 --clients 2',
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js consume --msgs 1000 --acks none --repeat 3',
  ]
  static override args = jsConsume.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'stream', 'acks']
  static override flags = jsConsume.flags
}
