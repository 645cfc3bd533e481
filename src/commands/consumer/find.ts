import type {GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {countFlag, examples, withGroups} from '#core/flags/flags.ts'
import {describeMissingConsumers, listReachableConsumers} from '#core/jetstream/api/consumers.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {consumerFilter, findFlags, findHelpGroups} from '#topics/consumer/find.ts'

export default class ConsumerFind extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Find consumers by state or configuration'
  static override description =
    'Without --invert, --idle leaves out the consumers of sources and mirrors. `nats help expressions` describes --expression.'
  static override aliases = ['consumer:query']
  static override examples = examples(
    'ORDERS --pull --ack-pending 1 --invert',
    `ORDERS --expression 'state.num_pending > 1000'`,
  )
  static override args = {stream: streamArg}
  static override commonFlags = ['pending', 'ack-pending', 'idle', 'pull', 'push', 'invert']
  static override flags = withGroups(findHelpGroups, {
    all: allStreamsFlag,
    ...findFlags,
    'api-level': countFlag({
      summary: 'Only consumers that need at least this level of the JetStream API',
    }),
  })
  static override contradictions = [{pull: ['push']}]
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  async run() {
    const {args, flags} = await this.parse(ConsumerFind)
    const select = consumerFilter(flags, this.reporter)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})

    const listing = await listReachableConsumers(api, stream)
    const names = select(listing.items).map(({name}) => name)

    for (const name of names) this.log(name)
    checkComplete(describeMissingConsumers(stream, listing), names)
    return names
  }
}
