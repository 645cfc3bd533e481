import {allInOrder} from '#core/base/concurrent.ts'
import {NatsCommand} from '#core/command.ts'
import {emptyMeansNotGiven, examples, Flags} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {findMinWait} from '#core/message/requester.ts'
import {
  instanceArgs,
  instanceFlags,
  matchStats,
  renderInfo,
  selectInstances,
  withEndpoints,
} from '#topics/service/info.ts'
import {failIfIncomplete, Services} from '#topics/service/services.ts'

export default class ServiceInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show a service and its endpoints'
  static override aliases = ['service:i']
  static override examples = examples('orders', 'orders --endpoint "^new" --json')
  static override args = instanceArgs
  static override flags = {
    ...instanceFlags,
    endpoint: Flags.string({
      ...emptyMeansNotGiven,
      char: 'e',
      helpValue: 'PATTERN',
      summary: 'Only endpoints whose names match this regular expression',
    }),
  }

  async run() {
    const {args, flags} = await this.parse(ServiceInfo)
    const whose = selectInstances(args, flags)
    const pattern = readPattern('--endpoint', flags.endpoint)

    const {timeout} = await this.settings()
    const services = new Services(await this.connect(), timeout.value, findMinWait(timeout))
    const [infos, stats] = await allInOrder([
      services.all('INFO', whose),
      services.all('STATS', whose),
    ])

    const known = matchStats(infos.instances, stats.instances)
    const instances = pattern ? withEndpoints(known.instances, pattern) : known.instances
    this.log(() => renderInfo(instances))
    return failIfIncomplete({...instances[0], instances}, [
      ...infos.faults,
      ...stats.faults,
      ...known.faults,
    ])
  }
}
