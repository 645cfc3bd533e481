import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {findMinWait} from '#core/message/requester.ts'
import {instanceArgs, instanceFlags, renderStats, selectInstances} from '#topics/service/info.ts'
import {failIfIncomplete, Services} from '#topics/service/services.ts'

export default class ServiceStats extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show service statistics'
  static override examples = examples('orders', 'orders --json | jq ".[].endpoints[].num_errors"')
  static override args = instanceArgs
  static override flags = instanceFlags

  async run() {
    const {args, flags} = await this.parse(ServiceStats)
    const whose = selectInstances(args, flags)

    const {timeout} = await this.settings()
    const services = new Services(await this.connect(), timeout.value, findMinWait(timeout))
    const {instances, faults} = await services.all('STATS', whose)

    this.log(renderStats(args.service, instances))
    return failIfIncomplete(instances, faults)
  }
}
