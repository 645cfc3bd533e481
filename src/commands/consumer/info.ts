import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs, noSelect} from '#core/jetstream/api/pick.ts'
import {
  consumerWarnings,
  countExhausted,
  countRedeliveries,
  describeGivingUp,
} from '#core/jetstream/health/consumer.ts'
import {renderConsumerInfo} from '#topics/consumer/info.ts'

export default class ConsumerInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a consumer's configuration and state"
  static override aliases = ['consumer:nfo']
  static override examples = examples('ORDERS DISPATCH', 'ORDERS DISPATCH --json | jq .num_pending')
  static override args = consumerArgs
  static override flags = {all: allStreamsFlag, 'no-select': noSelect}

  async run() {
    const {args, flags} = await this.parse(ConsumerInfo)
    const {all, 'no-select': noSelect} = flags
    const {info} = await pickConsumerInfo(await this.jetstream(), args, {all, select: !noSelect})

    this.log(renderConsumerInfo(info))
    for (const warning of consumerWarnings(info)) this.reporter.warnUnlessJson(warning)
    const exhausted = countExhausted(info)
    if (exhausted > 0) {
      this.reporter.warnUnlessJson(
        `${info.stream_name} > ${info.name} ${describeGivingUp(exhausted)}`,
      )
    }
    if (countRedeliveries(info) > 0) {
      const {LIMIT_BUFFERS_ADVICE, mayBufferTooMuch} = await import(
        '#core/jetstream/health/advice.ts'
      )
      if (mayBufferTooMuch(info)) this.notice(`Hint: ${LIMIT_BUFFERS_ADVICE.text}`)
      const watch = shellLine`nats consumer watch ${info.stream_name} ${info.name}`
      this.notice(`To see why messages are redelivered: ${watch}`)
    }
    return info
  }
}
