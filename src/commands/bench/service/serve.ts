import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {serviceServe} from '#topics/bench/kinds/service-serve.ts'

export default class BenchServiceServe extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Run a service for request benchmarks'
  static override description =
    'Runs until interrupted, or until it has answered --msgs requests. All clients share the requests in one queue group, like the instances of a service.'
  static override examples = examples('services.ping --size 1KiB --duration 10s')
  static override args = serviceServe.args
  static override commonFlags = ['clients', 'duration', 'sleep', 'size']
  static override flags = serviceServe.flags
}
