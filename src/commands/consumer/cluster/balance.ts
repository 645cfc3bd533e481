import {NatsCommand} from '#core/command.ts'
import {examples, withGroups} from '#core/flags/flags.ts'
import {describeMissingConsumers, listReachableConsumers} from '#core/jetstream/api/consumers.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {balance, checkAllMoved} from '#core/jetstream/cluster/balance.ts'
import {consumerGroup} from '#core/jetstream/cluster/step-down.ts'
import {consumerFilter, findFlags, findHelpGroups} from '#topics/consumer/find.ts'

export default class ConsumerClusterBalance extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Distribute consumer leaders evenly across servers'
  static override description =
    'Balances only consumers that match the criteria, or all without criteria.'
  static override examples = examples('ORDERS', 'ORDERS --pull --replicas 3 --invert')
  static override args = {stream: streamArg}
  static override commonFlags = ['pull', 'push', 'leader', 'replicas', 'expression']
  static override flags = withGroups(findHelpGroups, {all: allStreamsFlag, ...findFlags})
  static override contradictions = [{pull: ['push']}]

  async run() {
    const {args, flags} = await this.parse(ConsumerClusterBalance)
    const select = consumerFilter(flags, this.reporter)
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
      this.reporter,
    )

    this.log(`Balanced ${result.balanced.length} consumers on ${stream}`)
    checkComplete(missing, result)
    checkAllMoved(result, 'consumer')
    return result
  }
}
