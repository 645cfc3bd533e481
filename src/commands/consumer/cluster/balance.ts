import {NatsCommand} from '../../../lib/command.ts'
import {consumerFilter, findFlags} from '../../../lib/consumer/find.ts'
import {examples} from '../../../lib/flags/flags.ts'
import {balance, checkAllMoved} from '../../../lib/jetstream/balance.ts'
import {
  consumerGroup,
  describeMissingConsumers,
  listReachableConsumers,
} from '../../../lib/jetstream/consumers.ts'
import {checkComplete} from '../../../lib/jetstream/pages.ts'
import {all, pickStream, streamArg} from '../../../lib/jetstream/pick.ts'

export default class ConsumerClusterBalance extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Distribute consumer leaders evenly across servers'
  static override description =
    'Balances only consumers that match the criteria, or all without criteria.'
  static override examples = examples('ORDERS', 'ORDERS --pull --replicas 3 --invert')
  static override args = {stream: streamArg}
  static override flags = {all, ...findFlags}
  static override contradictions = [{pull: ['push']}]

  async run() {
    const {args, flags} = await this.parse(ConsumerClusterBalance)
    const select = consumerFilter(flags, this.warn)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})
    const listing = await listReachableConsumers(api, stream)
    const consumers = select(listing.items)
    const missing = describeMissingConsumers(stream, listing)
    if (consumers.length + missing.length === 0) this.notice(`No consumers on ${stream}`)

    const result = await balance(
      api,
      consumers,
      'consumer',
      (name) => consumerGroup(api, stream, name),
      {
        notice: this.notice,
        warn: this.warn,
      },
    )

    this.log(`Balanced ${result.balanced.length} consumers on ${stream}`)
    checkComplete(missing, result)
    checkAllMoved(result, 'consumer')
    return result
  }
}
