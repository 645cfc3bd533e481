import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {findMinWait} from '#core/message/requester.ts'
import {renderInstances} from '#topics/service/info.ts'
import {failIfIncomplete, Services} from '#topics/service/services.ts'

export default class ServiceList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List services'
  static override aliases = ['service:ls', 'service:l']
  static override examples = examples('', 'orders --json')
  static override args = {service: Args.string({description: 'Only the instances of this service'})}

  async run() {
    const {args} = await this.parse(ServiceList)
    const {service: name} = args
    if (name !== undefined) checkName('service', name)

    const {timeout} = await this.settings()
    const services = new Services(await this.connect(), timeout.value, findMinWait(timeout))
    const {instances, faults} = await services.all('INFO', {name})

    this.log(renderInstances(instances, name))
    return failIfIncomplete(instances, faults)
  }
}
