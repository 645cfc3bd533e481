import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsFetch} from '#topics/bench/kinds/js-fetch.ts'

export default class BenchJsFetch extends KindCommand {
  readonly impact = 'deletes'
  static override summary = 'Benchmark a durable consumer, batch by batch'
  static override description =
    'All clients share one durable consumer. Each fetches --batch messages, and the next batch when these have arrived. The latency is the time of one fetch. The backlog is what is pending or unacknowledged at the end.'
  static override examples = [
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js fetch --msgs 1000 --clients 2',
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js fetch --msgs 1000 --acks none --repeat 3',
  ]
  static override args = jsFetch.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'stream', 'acks']
  static override flags = jsFetch.flags
}
