import {growth} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {consumerInfo, pickStreamAndConsumer} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {drawPlots, needTerminal} from '#core/output/live/graph.ts'

export default class ConsumerGraph extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Plot a consumer's activity"
  static override examples = examples('ORDERS DISPATCH')
  static override args = consumerArgs
  static override flags = {all: allStreamsFlag}

  async run() {
    const {args, flags} = await this.parse(ConsumerGraph)
    needTerminal()
    const api = await this.jetstream()
    const {stream, consumer} = await pickStreamAndConsumer(api, args, {all: flags.all})

    const delivered = growth()
    const acknowledged = growth()
    const sample = async () => {
      const {num_pending, num_ack_pending, ...info} = await consumerInfo(api, stream, consumer)
      return {
        'Messages Pending': Number(num_pending ?? 0),
        'Messages Pending Acks': Number(num_ack_pending ?? 0),
        'Messages Acknowledged / second': acknowledged(info.ack_floor?.consumer_seq ?? 0),
        'Messages Delivered / second': delivered(info.delivered?.consumer_seq ?? 0),
      }
    }

    await drawPlots(() => `Consumer Statistics for ${stream} > ${consumer}`, sample, this.interrupt)
  }
}
