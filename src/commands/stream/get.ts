import {NotFoundError, UsageError} from '#core/base/errors.ts'
import {decodeFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, sequenceArg, textFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {allStreamsFlag, askSequence, pickStream} from '#core/jetstream/api/pick.ts'
import {getAvailableMessage} from '#core/jetstream/read/get.ts'
import {toMessage, withMessage} from '#core/jetstream/read/stored-message.ts'
import {Translation} from '#core/message/program.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {renderItem} from '#topics/stream/messages.ts'

export default class StreamGet extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Get a message'
  static override examples = examples(
    'ORDERS 1',
    'ORDERS --last-for "orders.*"',
    'ORDERS 1 --raw > body.bin',
  )
  static override args = {
    stream: Args.string({description: 'Stream to read; prompts in a terminal if omitted'}),
    id: sequenceArg({description: 'Sequence of the message'}),
  }
  static override commonFlags = ['last-for', 'raw', 'decode', 'json']
  static override flags = {
    all: allStreamsFlag,
    'last-for': textFlag('SUBJECT', 'Get the last message on this subject (wildcards allowed)', {
      char: 'S',
    }),
    raw: Flags.boolean({summary: 'Print only the body, without a newline'}),
    translate: textOrNoneFlag('COMMAND', 'Command that converts the body, run without a shell'),
    ...decodeFlags,
  }
  static override contradictions = [{translate: ['decode', 'schema'], raw: ['json']} as const]
  static override argumentAdvice = {
    invalid: '--last-for SUBJECT gets the last message of a subject',
  }

  async run() {
    const {args, flags} = await this.parse(StreamGet)
    const {'last-for': subject, translate: command} = flags
    if (args.id !== undefined && subject !== undefined) {
      throw new UsageError('a sequence cannot be combined with --last-for')
    }
    if (args.id === 0) throw new UsageError('sequences start at 1')

    const {decoder} = await this.codecs.printing(
      command === undefined ? flags : {decode: 'none'},
      'stored',
    )
    const api = await this.jetstream()
    const willAsk = args.id === undefined && subject === undefined && canAsk()
    const stream = await pickStream(api, args.stream, {all: flags.all, mustExist: willAsk})

    const query =
      subject !== undefined
        ? {last_by_subj: subject}
        : {
            seq:
              args.id ??
              (await askSequence('Message sequence to retrieve', 'a sequence or --last-for')),
          }

    const stored = await getAvailableMessage(api, stream, query)
    const which = 'seq' in query ? `message ${query.seq}` : `message on "${subject}"`
    if (!stored) {
      throw new NotFoundError(
        `there is no ${which} in ${stream}: no message found (${ErrorCode.NoMessageFound})`,
      )
    }

    const message = toMessage(stored)
    if (command !== undefined) {
      message.data = await new Translation(command, this.reporter).bodyOf(message)
    }
    decoder?.decodeInPlace(message)

    this.log(flags.raw ? message.data : renderItem(stream, stored, message))
    const result = withMessage(stored, message)
    decoder?.finish(result)
    return result
  }
}
