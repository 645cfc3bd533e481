import {PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {emptyMeansNotGiven, examples, Flags} from '#core/flags/flags.ts'
import {isPush, pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {refuseIfDeliveryDeletes} from '#core/jetstream/consume/no-ack.ts'
import {goDuration} from '#core/output/human.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {
  COMMAND_CONTRADICTIONS,
  COMMAND_HELP,
  commandFlags,
  readCommand,
} from '#topics/subscribe/command-flags.ts'
import {type DeliveredRecord, printMessages} from '#topics/subscribe/delivered.ts'

export default class ConsumerSub extends NatsCommand<DeliveredRecord> {
  readonly impact = 'deletes'
  static override summary = 'Print messages of a push consumer, or one of a pull consumer'
  static override description = COMMAND_HELP
  static override hidden = true
  static override examples = examples('ORDERS DISPATCH', 'ORDERS DISPATCH --raw --no-ack')
  static override args = consumerArgs
  static override commonFlags = ['ack', 'raw', 'command', 'deliver-group', 'json']
  static override flags = {
    all: allStreamsFlag,
    ack: Flags.boolean({allowNo: true, default: true, summary: 'Acknowledge the messages'}),
    raw: Flags.boolean({char: 'r', summary: 'Print only the bodies, each followed by a newline'}),
    ...printFlags,
    'deliver-group': Flags.string({
      ...emptyMeansNotGiven,
      helpValue: 'GROUP',
      summary: "Queue group to join instead of the consumer's own",
    }),
    ...commandFlags,
  }

  static override contradictions = [PRINT_CONTRADICTIONS, {command: COMMAND_CONTRADICTIONS}]

  async run() {
    const {args, flags} = await this.parse(ConsumerSub)
    const command = readCommand(flags)
    const printing = await this.codecs.printing(flags, 'delivered')
    const api = await this.jetstream()
    const {info} = await pickConsumerInfo(api, args, {all: flags.all})

    if (command) {
      const {processMessages} = await import('#topics/subscribe/worker.ts')
      const {interruption, reporter} = this
      const env = () => this.connections.exportSettings()
      const group = flags['deliver-group']
      return processMessages(api, info, {...command, env, interruption, reporter, count: 1, group})
    }

    const {ack_policy: policy, ack_wait: wait = 0, deliver_subject: subject} = info.config

    // With the ack policy flow_control, flow control acknowledges the messages.
    const acknowledge =
      flags.ack && (policy === 'explicit' || policy === 'all') ? ('+ACK' as const) : undefined
    const options = {
      printing,
      acknowledge,
      timeout: api.timeout,
      count: 1,
      reporter: this.reporter,
    }

    if (!flags.ack) await refuseIfDeliveryDeletes(api, info, this.reporter)
    await using output = new OutputStream()
    if (!isPush(info.config)) return await printMessages(api, info, output, options)

    const {interrupt} = this
    const within =
      policy === 'flow_control' ? 'by flow control' : `within ${goDuration(Number(wait) / 1e6)}`
    const confirmed =
      acknowledge || policy === 'flow_control' ? `acknowledged ${within}` : 'not acknowledged'
    this.notice(`Subscribing to ${subject}: messages are ${confirmed}`)

    await printMessages(api, info, output, {
      ...options,
      quiet: true,
      group: flags['deliver-group'],
      interrupt,
    })
  }
}
