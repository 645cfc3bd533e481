import {type Integer, minus} from '#core/base/integers.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import {NatsCommand} from '#core/command.ts'
import {confirmationFlags, examples, sequenceFlag} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {hasErrorCode} from '#core/jetstream/api/api-error.ts'
import {pickStreamAndConsumer} from '#core/jetstream/api/consumers.ts'
import {resetConsumer} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {checkReset} from '#core/jetstream/change/refusals/reset.ts'
import {forecastLoss} from '#core/jetstream/loss/forecast.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {positionFlag} from '#core/jetstream/read/position.ts'
import {counted} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {renderConsumerState} from '#topics/consumer/info.ts'

const isInvalidReset = (error: unknown) => hasErrorCode(error, ErrorCode.ConsumerInvalidReset)

export default class ConsumerReset extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Reset a consumer to a sequence or time'
  static override description =
    'Without --sequence or --from, delivery continues after the ack floor, which is the last message before the oldest unacknowledged one. Acknowledged messages after the floor are repeated too, unless the stream has deleted them. Pending acknowledgements are dropped. Interest streams and work queues delete the messages before the new position.'
  static override examples = examples(
    'ORDERS DISPATCH --force',
    'ORDERS DISPATCH --sequence 5 --force',
    'ORDERS DISPATCH --from 2h --force',
  )
  static override args = consumerArgs
  static override flags = {
    all: allStreamsFlag,
    sequence: sequenceFlag({summary: 'Stream sequence of the next message to deliver'}),
    from: positionFlag({
      summary: 'Deliver from this sequence or time: 2026-11-21T21:16:59Z, 2h (ago)',
    }),
    ...confirmationFlags,
  }
  static override contradictions = [{sequence: ['from']}]

  async run() {
    const {args, flags} = await this.parse(ConsumerReset)
    const api = await this.jetstream()
    // The server does not respond to a reset if the consumer does not exist.
    const {stream, consumer} = await pickStreamAndConsumer(api, args, {
      all: flags.all,
      select: !flags.force,
      mustExist: true,
    })
    await checkFeatures(api, [toRequirement('the reset of a consumer', 'consumerReset')])
    const title = `Consumer ${stream} > ${consumer}`
    const nextSequence = flags.from
      ? await findSequence(api, stream, flags.from, this.reporter)
      : flags.sequence
    if (nextSequence === 0) {
      const flag = flags.from ? '--from' : '--sequence'
      this.warn(
        `${flag} 0 is ignored, so delivery continues after the ack floor; to start with the first message, use ${flag} 1`,
      )
    }
    const reset = {
      kind: 'consumer',
      stream,
      consumer,
      action: 'reset',
      sequence: nextSequence,
    } as const
    // A real run leaves it to the server to refuse the reset.
    if (flags['dry-run']) await checkReset(api, reset, this.reporter)
    const forecasts = [await forecastLoss(api, title, reset)]
    if (nextSequence) await this.warnOfSkipped(api, title, stream, nextSequence)
    const announcement = await this.changes.confirmLoss(
      {effect: `reset the ${title}`, forecasts},
      flags,
    )

    const info = await resetConsumer(api, reset, announcement).catch(async (error) => {
      // The check of a dry run finds the cause.
      if (isInvalidReset(error)) {
        const refusal = await checkReset(api, reset, SILENT).catch((refusal) => refusal)
        if (isInvalidReset(refusal)) error.hint = refusal.hint
      }
      throw error
    })

    this.log(renderConsumerState(info))
    this.changes.logOutcomeLast(`${title} was reset`)
    return info
  }

  /** Says nothing if the user may not read the stream, or with --minimal-requests. */
  private async warnOfSkipped(api: JetStreamApi, title: string, stream: string, next: Integer) {
    const last = (await api.optional((api) => streamInfo(api, stream)))?.state.last_seq
    if (last === undefined || minus(next, last) <= 1) return

    const skipped = counted(minus(minus(next, last), 1), 'new message')
    this.warn(
      `${title}: the stream is only at sequence ${last}, so the consumer will skip ${skipped}`,
    )
  }
}
