import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {serviceRequest} from '#topics/bench/kinds/service-request.ts'

export default class BenchServiceRequest extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Benchmark requests to a service'
  static override description =
    'Each client sends one request at a time. After --timeout it sends the next, and a late answer still counts. Start the service first, for example with `nats bench service serve` on the same subject.'
  static override examples = examples(
    'services.ping --msgs 1000 --clients 2',
    'services.ping --rate 500 --duration 1s --hgrm ping.hgrm',
  )
  static override args = serviceRequest.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'throughput', 'size']
  static override flags = serviceRequest.flags
}
