import {CliError, UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, durationFlag, examples, Flags, withGroups} from '#core/flags/flags.ts'
import {
  type ConsumerConfig,
  consumerInfoIfPermitted,
  isPush,
  pickConsumerInfo,
} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag} from '#core/jetstream/api/pick.ts'
import type {Acknowledgement} from '#core/jetstream/consume/acknowledger.ts'
import {refuseIfDeliveryDeletes} from '#core/jetstream/consume/no-ack.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {
  COMMAND_CONTRADICTIONS,
  COMMAND_HELP,
  commandFlags,
  readCommand,
} from '#topics/subscribe/command-flags.ts'
import {type DeliveredRecord, printMessages} from '#topics/subscribe/delivered.ts'

const GROUPS = {
  'Receiving messages': ['count', 'raw', 'format'],
  Acknowledging: ['ack', 'nak', 'term', 'wait', 'command', 'nak-delay', 'drain-timeout'],
  'Decoding bodies': ['decode', 'schema', 'import-path', 'emit-defaults'],
}

export default class ConsumerNext extends NatsCommand<DeliveredRecord> {
  readonly impact = 'deletes'
  static override summary = 'Fetch messages from a pull consumer'
  static override description =
    `Waits for messages for up to --timeout. Messages are acknowledged after they were printed.

${COMMAND_HELP}`
  static override examples = examples(
    'ORDERS DISPATCH',
    'ORDERS DISPATCH --count 5 --raw --timeout 1s',
    'ORDERS DISPATCH --no-ack --json | jq -r .data',
    'ORDERS DISPATCH --count 10 --command ./dispatch.sh',
  )
  static override args = {
    stream: Args.string({required: true, description: 'Stream of the consumer'}),
    consumer: Args.string({required: true, description: 'Consumer to fetch from'}),
  }
  static override commonFlags = ['count', 'wait', 'raw', 'ack', 'nak', 'command']
  static override flags = withGroups(GROUPS, {
    all: allStreamsFlag,
    ack: Flags.boolean({allowNo: true, summary: 'Acknowledge the messages (the default)'}),
    nak: Flags.boolean({summary: 'Reject the messages; they are delivered again'}),
    term: Flags.boolean({summary: 'Reject the messages permanently'}),
    raw: Flags.boolean({char: 'r', summary: 'Print only the bodies, each followed by a newline'}),
    ...printFlags,
    wait: durationFlag({summary: 'Maximum random delay before each acknowledgement'}),
    count: countFlag({default: 1, summary: 'Number of messages to fetch'}),
    ...commandFlags,
  })
  static override contradictions = [
    {ack: ['nak', 'term'], nak: ['term']},
    PRINT_CONTRADICTIONS,
    {command: [...COMMAND_CONTRADICTIONS, 'nak', 'term', 'wait']},
  ]

  async run() {
    const {args, flags} = await this.parse(ConsumerNext)
    const command = readCommand(flags)
    if (command && flags.count === 0) {
      throw new UsageError(
        '--count 0 cannot be used with --command',
        `to process all messages, use: ${shellLine`nats sub --stream ${args.stream} --durable ${args.consumer} --command …`}`,
      )
    }

    const printing = await this.codecs.printing(flags, 'delivered')
    const api = await this.jetstream()
    const options = {all: flags.all}

    const {stream, consumer, info} = await pickConsumerInfo(
      api,
      args,
      options,
      consumerInfoIfPermitted,
    )
    if (isPush(info.config)) {
      throw new CliError(`${stream} > ${consumer} is a push consumer`, {
        hint: `to receive its messages, run: ${shellLine`nats consumer sub ${stream} ${consumer}`}`,
      })
    }

    if (command) {
      const {processMessages} = await import('#topics/subscribe/worker.ts')
      const {interruption, reporter} = this
      const env = () => this.connections.exportSettings()
      return processMessages(api, info, {
        ...command,
        env,
        interruption,
        reporter,
        count: flags.count,
      })
    }

    const acknowledge = chooseAcknowledgement(flags, `${stream} > ${consumer}`, info.config)
    if (leavesUnanswered(flags)) await refuseIfDeliveryDeletes(api, info, this.reporter)
    await using output = new OutputStream()
    await printMessages(api, info, output, {
      printing,
      acknowledge,
      count: flags.count,
      timeout: api.timeout,
      delay: flags.wait,
      reporter: this.reporter,
    })
  }
}

type AckFlags = {ack?: boolean; nak?: boolean; term?: boolean}

const leavesUnanswered = ({ack, nak, term}: AckFlags): boolean => ack === false && !nak && !term

/**
 * What to answer to each message; undefined for nothing.
 *
 * @throws UsageError if the consumer would ignore a rejection
 */
function chooseAcknowledgement(
  flags: AckFlags,
  title: string,
  config: ConsumerConfig,
): Acknowledgement | undefined {
  const needsNone = config.ack_policy === 'none'
  if (needsNone && (flags.nak || flags.term)) {
    throw new UsageError(`${title} needs no acknowledgements, so --nak and --term have no effect`)
  }

  if (needsNone || leavesUnanswered(flags)) return undefined
  if (flags.nak) return '-NAK'
  return flags.term ? '+TERM' : '+ACK'
}
