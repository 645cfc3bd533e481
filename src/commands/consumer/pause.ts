import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readServerTime} from '#core/jetstream/api/clock.ts'
import {pickStreamAndConsumer} from '#core/jetstream/api/consumers.ts'
import {pickFromAllFlag, pickOptions} from '#core/jetstream/api/pick.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {counted, dateTime, goDuration} from '#core/output/human.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {pauseUntil} from '#topics/consumer/config/time.ts'
import {renderConsumers} from '#topics/consumer/table.ts'
import {BulkCommand, type BulkStep} from '#topics/stream/bulk/command.ts'
import {
  consumersArgs,
  PATTERNS_HELP,
  refuseForcedWildcard,
  selectConsumers,
  selectsMultipleConsumers,
} from '#topics/stream/bulk/select.ts'

const HOUR_MS = 3_600_000

/** The server's response to a request to pause. */
type Pause = {paused?: boolean; pause_until?: string; pause_remaining?: Integer}
type Paused = Pause & {stream: string; consumer: string; dry_run?: boolean}

export default class ConsumerPause extends BulkCommand {
  readonly impact = 'writes'
  static override summary = 'Pause consumers'
  static override description =
    `${PATTERNS_HELP} After the names, the last argument is always the time.`
  static override examples = examples(
    'ORDERS DISPATCH 1h --force',
    'ORDERS DISPATCH 2030-01-01T00:00:00Z --force',
    "ORDERS 'TEST_*' OLD 1h --dry-run",
  )
  static override args = {
    ...consumersArgs,
    until: Args.string({
      description: 'Duration (1h) or time to pause until; local time without a zone',
    }),
  }
  static override flags = {all: pickFromAllFlag, ...confirmationFlags}
  // If only a time follows the stream, it is parsed as the argument `consumer`.
  static override goClient: GoCompatibility = {utcTimeInputs: ['consumer', 'until']}

  /** With several names or a pattern, an array of these objects. */
  async run(): Promise<Paused | Paused[]> {
    const {args, flags} = await this.parse(ConsumerPause)
    const {consumer: words = [], until: given} = args
    refuseForcedWildcard(words, flags)
    // Refuses an invalid time before connecting. `chooseEnd` reads the time again.
    if (given) pauseUntil(given, new Date())
    const api = await this.jetstream()

    if (args.stream !== undefined && (await selectsMultipleConsumers(api, args.stream, words))) {
      const {stream} = args
      const consumers = await selectConsumers(api, stream, words)
      const until = await this.chooseEnd(api, stream, given)
      const steps = consumers.map(({name}) => this.createPauseStep(api, stream, name, until))
      const effect = `pause ${counted(consumers.length, 'consumer')} of Stream ${stream} until ${dateTime(until)}`
      return this.changeSeveral({table: renderConsumers(consumers), effect, steps}, flags)
    }

    const {stream, consumer} = await pickStreamAndConsumer(
      api,
      {stream: args.stream, consumer: words[0]},
      pickOptions(flags),
    )

    const until = await this.chooseEnd(api, stream, given)
    const effect = `pause Consumer ${stream} > ${consumer} until ${dateTime(until)}`
    return this.changeOne({effect}, this.createPauseStep(api, stream, consumer, until), flags)
  }

  /** Prompts for the end of the pause, unless it is given. */
  private async chooseEnd(
    api: JetStreamApi,
    stream: string,
    given: string | undefined,
  ): Promise<Date> {
    const offset = (await readServerTime(api, stream)) - Date.now()
    const inAnHour = dateTime(new Date(Date.now() + offset + HOUR_MS))
    const answer =
      given ?? (await askText('Pause until (time or duration)', 'the argument UNTIL', inAnHour))
    await checkFeatures(api, [toRequirement('pausing a consumer', 'consumerPause')])
    return parseEndOfPause(answer, new Date(Date.now() + offset))
  }

  private createPauseStep(
    api: JetStreamApi,
    stream: string,
    consumer: string,
    until: Date,
  ): BulkStep<Paused> {
    const request = {pause_until: until.toISOString()}
    return {
      name: consumer,
      dryRunResult: {stream, consumer, paused: true, ...request},
      run: async () => {
        const {type: _, ...paused} = await api.request<Pause & {type?: string}>(
          `CONSUMER.PAUSE.${stream}.${consumer}`,
          request,
        )
        // The end of the pause may have passed before the user confirmed.
        if (!paused.paused) {
          throw new CliError(
            `${stream} > ${consumer} was not paused: ${dateTime(until)} is in the past`,
          )
        }

        // The server gives nanoseconds, and whole seconds are shown.
        const remainingMs = Math.round(Number(paused.pause_remaining ?? 0) / 1e9) * 1000
        this.log(
          `Paused ${stream} > ${consumer} until ${dateTime(until)} (${goDuration(remainingMs)})`,
        )
        return {stream, consumer, ...paused}
      },
    }
  }
}

/**
 * @throws UsageError for an invalid text; CliError for a time in the past, with which servers would
 *   resume the consumer
 */
function parseEndOfPause(text: string, now: Date): Date {
  const until = pauseUntil(text, now)
  if (until <= now) throw new CliError(`cannot pause until ${dateTime(until)}: it is in the past`)
  return until
}
