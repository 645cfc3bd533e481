import {NatsCommand} from '../../lib/command.ts'
import {consumerFilter, findFlags} from '../../lib/consumer/find.ts'
import {count, examples} from '../../lib/flags/flags.ts'
import {describeMissingConsumers, listReachableConsumers} from '../../lib/jetstream/consumers.ts'
import {checkComplete} from '../../lib/jetstream/pages.ts'
import {all, pickStream, streamArg} from '../../lib/jetstream/pick.ts'

export default class ConsumerFind extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Find consumers by state or configuration'
  static override description = '`nats help expressions` describes --expression.'
  static override aliases = ['consumer:query']
  static override examples = examples(
    'ORDERS --pull --ack-pending 1 --invert',
    `ORDERS --expression 'state.num_pending > 1000'`,
  )
  static override args = {stream: streamArg}
  static override flags = {
    all,
    ...findFlags,
    'api-level': count({
      summary: 'Only consumers that need at least this level of the JetStream API',
    }),
  }
  static override contradictions = [{pull: ['push']}]

  async run() {
    const {args, flags} = await this.parse(ConsumerFind)
    const select = consumerFilter(flags, this.warn)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})

    const listing = await listReachableConsumers(api, stream)
    const names = select(listing.items).map(({name}) => name)

    for (const name of names) this.log(name)
    checkComplete(describeMissingConsumers(stream, listing), names)
    return names
  }
}
