import type {GoCompatibility} from '#core/base/compat.ts'
import {ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {findMinWait} from '#core/message/requester.ts'
import {goDuration} from '#core/output/human.ts'
import {failIfIncomplete, type Info, Services} from '#topics/service/services.ts'

const LABEL_WIDTH = 50

export default class ServicePing extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Ping service instances'
  static override examples = examples('', 'orders')
  static override args = {service: Args.string({description: 'Only the instances of this service'})}
  static override goClient: GoCompatibility = {successes: [ExitCode.NotFound]}

  /** `rtt` is in nanoseconds. */
  async run() {
    const {args} = await this.parse(ServicePing)
    const {service: name} = args
    if (name !== undefined) checkName('service', name)

    const {timeout} = await this.settings()
    const services = new Services(await this.connect(), timeout.value, findMinWait(timeout))
    // Exclude the first response: parsing it takes longer before V8 has compiled the code.
    await services.ask('PING', {name}, () => true)
    const pinged: (Pick<Info, 'type' | 'name' | 'id' | 'version' | 'metadata'> & {rtt: number})[] =
      []
    const faults = await services.ask('PING', {name}, (instance, rtt) => {
      this.log(`${`${instance.name} ${instance.id}`.padEnd(LABEL_WIDTH)} rtt=${goDuration(rtt)}`)
      pinged.push({...instance, rtt: Math.round(rtt * 1e6)})
    })
    return failIfIncomplete(pinged, faults)
  }
}
