import {NotFoundError, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {confirmationFlags, examples, sequenceArg} from '#core/flags/flags.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {deleteMessage} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {
  askSequence,
  pickFromAllFlag,
  pickOptions,
  pickStream,
  streamArg,
} from '#core/jetstream/api/pick.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {hasMessage} from '#core/jetstream/read/get.ts'

export default class StreamRmm extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete a message'
  static override examples = examples('ORDERS 12 --force')
  static override args = {
    stream: streamArg,
    id: sequenceArg({description: 'Sequence of the message'}),
  }
  static override flags = {all: pickFromAllFlag, ...confirmationFlags}

  async run() {
    const {args, flags} = await this.parse(StreamRmm)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, pickOptions(flags))
    const seq = args.id ?? (await askSequence('Message Sequence to remove', 'the argument ID'))
    if (seq < 1) throw new UsageError('the message sequence must be at least 1')
    const result = {stream, seq, deleted: true}
    const effect = `delete message ${seq} of Stream ${stream}`
    if (flags['dry-run']) {
      const info = await streamInfo(api, stream)
      checkDeletable([info.config])
      if (!(await hasMessage(api, info, seq))) {
        throw new NotFoundError(`no message found (${ErrorCode.NoMessageFound})`)
      }
      return this.changes.preview(effect, result)
    }
    const question = `Really remove message ${seq} from Stream ${stream}?`
    const announcement = await this.changes.confirmLoss(
      {effect, question, streams: [stream]},
      flags,
    )

    await deleteMessage(api, stream, {seq}, announcement).catch((error) => {
      // The server has no code of its own for a sequence outside the stream.
      const isBeyond =
        error instanceof ApiError &&
        /\bEOF\b|no message found|message not found/.test(error.description)
      throw isBeyond ? new NotFoundError(`sequence ${seq} not found (${error.errCode})`) : error
    })

    this.changes.logDeletionToStderr(`Deleted message ${seq} of Stream ${stream}`)
    return result
  }
}
