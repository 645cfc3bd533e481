import {NatsCommand} from '#core/command.ts'
import {examples, force, textFlag} from '#core/flags/flags.ts'
import {consumerInfo, pickStreamAndConsumer} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {consumerGroup, stepDown} from '#core/jetstream/cluster/step-down.ts'
import {renderConsumerInfo} from '#topics/consumer/info.ts'

export default class ConsumerClusterStepDown extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Elect a new consumer leader'
  static override aliases = ['elect', 'down', 'd'].map((name) => `consumer:cluster:${name}`)
  static override examples = examples('ORDERS DISPATCH')
  static override args = consumerArgs
  static override flags = {
    all: allStreamsFlag,
    preferred: textFlag('SERVER', 'Server to elect as leader'),
    force: {...force, summary: 'Do not prompt for a consumer'},
  }

  async run() {
    const {args, flags} = await this.parse(ConsumerClusterStepDown)
    const api = await this.jetstream()
    const {stream, consumer} = await pickStreamAndConsumer(api, args, {
      all: flags.all,
      select: !flags.force,
    })

    const group = consumerGroup(api, stream, consumer)
    const leader = await stepDown(api, group, {preferred: flags.preferred, reporter: this.reporter})
    this.changes.logOutcomeLast(`New leader elected "${leader}"`, (text) => this.notice(text))
    const info = await consumerInfo(api, stream, consumer)

    this.log(renderConsumerInfo(info))
    return info
  }
}
