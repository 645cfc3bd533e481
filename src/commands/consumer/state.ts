import {NatsCommand} from '../../lib/command.ts'
import {renderConsumerState} from '../../lib/consumer/info.ts'
import {examples} from '../../lib/flags/flags.ts'
import {consumerWarnings} from '../../lib/jetstream/consumer-health.ts'
import {pickConsumerInfo} from '../../lib/jetstream/consumers.ts'
import {all, consumerArgs, noSelect} from '../../lib/jetstream/pick.ts'

export default class ConsumerState extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a consumer's state"
  static override examples = examples('ORDERS DISPATCH', 'ORDERS DISPATCH --json | jq .num_pending')
  static override args = consumerArgs
  static override flags = {all, 'no-select': noSelect}

  async run() {
    const {args, flags} = await this.parse(ConsumerState)
    const {all, 'no-select': noSelect} = flags
    const {info} = await pickConsumerInfo(await this.jetstream(), args, {all, select: !noSelect})

    this.log(renderConsumerState(info))
    for (const warning of consumerWarnings(info)) this.notice(`WARNING: ${warning}`)
    return info
  }
}
