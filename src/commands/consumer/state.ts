import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs, noSelect} from '#core/jetstream/api/pick.ts'
import {consumerWarnings} from '#core/jetstream/health/consumer.ts'
import {renderConsumerState} from '#topics/consumer/info.ts'

export default class ConsumerState extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a consumer's state"
  static override examples = examples('ORDERS DISPATCH', 'ORDERS DISPATCH --json | jq .num_pending')
  static override args = consumerArgs
  static override flags = {all: allStreamsFlag, 'no-select': noSelect}

  async run() {
    const {args, flags} = await this.parse(ConsumerState)
    const {all, 'no-select': noSelect} = flags
    const {info} = await pickConsumerInfo(await this.jetstream(), args, {all, select: !noSelect})

    this.log(renderConsumerState(info))
    for (const warning of consumerWarnings(info)) this.reporter.warnUnlessJson(warning)
    return info
  }
}
