import {KindCommand} from '#topics/bench/commands/command.ts'
import {jsGetBatch} from '#topics/bench/kinds/js-get-batch.ts'

export default class BenchJsGetBatch extends KindCommand {
  readonly impact = 'reads'
  static override summary = 'Benchmark direct gets in batches'
  static override description =
    'Each client reads a part of the stream with batched direct gets, which need server 2.11 and a stream that allows direct gets. The latency is the time of one batch.'
  static override examples = [
    'nats bench js pub async bench.orders --create --msgs 1000 && nats bench js get batch --msgs 1000 --batch 200',
  ]
  static override args = jsGetBatch.args
  static override commonFlags = ['msgs', 'clients', 'batch', 'stream']
  static override flags = jsGetBatch.flags
}
