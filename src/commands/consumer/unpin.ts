import {CliError, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, force} from '#core/flags/flags.ts'
import {pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {askChoice} from '#core/output/prompt/ask.ts'

export default class ConsumerUnpin extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Unpin the client of a priority group'
  static override examples = examples('ORDERS PINNED primary --force')
  static override args = {
    ...consumerArgs,
    group: Args.string({description: 'Priority group whose client is unpinned'}),
  }
  static override flags = {all: allStreamsFlag, force}

  async run() {
    const {args, flags} = await this.parse(ConsumerUnpin)
    const api = await this.jetstream()
    const {stream, consumer, info} = await pickConsumerInfo(api, args, {
      all: flags.all,
      select: !flags.force,
    })
    const {config, priority_groups} = info
    if (config.priority_policy !== 'pinned_client') {
      throw new UsageError(
        `${stream} > ${consumer} does not pin clients: it has no --pinned-groups`,
      )
    }

    const pinned = (priority_groups ?? []).filter(({pinned_client_id}) => pinned_client_id)
    const [first] = pinned
    if (!first) throw new CliError('no priority group has a pinned client')

    const choices = pinned.map(({group}) => ({name: group, value: group}))
    const group =
      args.group ?? (await askChoice('Select a Group', 'the argument GROUP', choices, first.group))
    const client = pinned.find((each) => each.group === group)?.pinned_client_id
    if (!client) throw new CliError(`priority group ${JSON.stringify(group)} has no pinned client`)

    await this.changes.confirm(
      `Really unpin client ${client} from ${stream} > ${consumer} > ${group}?`,
      flags,
    )

    await api.request(`CONSUMER.UNPIN.${stream}.${consumer}`, {group})

    this.log(`Unpinned client ${client} from Priority Group ${stream} > ${consumer} > ${group}`)
    return {stream, consumer, group, client}
  }
}
