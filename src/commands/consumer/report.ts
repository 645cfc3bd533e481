import type {GoCompatibility} from '#core/base/compat.ts'
import {allInOrder} from '#core/base/concurrent.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, type FlagValues} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {infoFromAnyReplica} from '#core/jetstream/api/streams.ts'
import {countLeaders, renderLeaders} from '#core/jetstream/cluster/leaders.ts'
import {consumerWarnings} from '#core/jetstream/health/consumer.ts'
import {counted, formatNumber, shortList} from '#core/output/human.ts'
import {toWarning} from '#core/output/reporter.ts'
import {join, styled, type Text} from '#core/output/sanitize.ts'
import {csvAndWatch} from '#core/system-api/flags.ts'
import {
  type ConsumerRow,
  filterConsumers,
  findConsumers,
  listFlags,
  refuseStreamWithAllStreams,
} from '#topics/consumer/list.ts'
import {renderConsumerCsv, renderConsumerReport} from '#topics/consumer/report.ts'

export default class ConsumerReport extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Report on consumers'
  static override examples = examples(
    'ORDERS',
    'ORDERS --leaders',
    '-A --unhealthy',
    '-A --sort lag --top 10',
    '-A --csv',
  )
  static override args = {stream: streamArg}
  static override commonFlags = ['all-streams', 'unhealthy', 'sort', 'top', 'watch']
  static override flags = {
    all: allStreamsFlag,
    ...listFlags,
    raw: Flags.boolean({
      char: 'r',
      summary: 'Show exact numbers without separators and percentages',
    }),
    leaders: Flags.boolean({
      char: 'l',
      summary: 'Also show the number of consumer leaders per server',
    }),
    ...csvAndWatch,
  }
  static override contradictions = [{csv: ['json', 'watch', 'leaders']} as const]
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  /** `problems` only with --unhealthy. */
  async run() {
    const {args, flags} = await this.parse(ConsumerReport)
    refuseStreamWithAllStreams(args, flags)
    const api = await this.jetstream()
    const stream = flags['all-streams']
      ? undefined
      : await pickStream(api, args.stream, {all: flags.all})

    const round = () => createReport(api, stream, flags)
    if (flags.watch !== undefined) {
      const {watchReport} = await import('#core/output/live/watch.ts')
      const {interrupt, reporter, jsonOutput: json} = this
      await watchReport(round, {interval: flags.watch, interrupt, json, reporter})
      return undefined
    }

    const {text, result, warnings, missing} = await round()
    this.log(flags.csv ? renderConsumerCsv(result).trimEnd() : text)
    if (!this.jsonOutput) warnings.forEach(this.reporter.report)
    checkComplete(missing, result)
    return result
  }
}

/**
 * `warnings` follow a single report. --watch shows `notes` instead, which also name the `missing`
 * consumers, because it does not end with an error about them.
 *
 * @param stream undefined for all streams
 */
async function createReport(
  api: JetStreamApi,
  stream: string | undefined,
  flags: FlagValues<typeof ConsumerReport.flags>,
) {
  const {all, raw, unhealthy} = flags
  const [found, singleStream] = await allInOrder([
    findConsumers(api, stream, {all, unhealthy}),
    stream === undefined ? undefined : infoFromAnyReplica(api, stream),
  ])
  const streams = singleStream ? [singleStream] : found.streams
  const consumers = filterConsumers(found.consumers, flags)
  const leaders = countLeaders(consumers.map(({cluster}) => cluster))

  const where = stream ?? counted(streams.length, 'stream')
  const total = found.consumers.length
  const shown = consumers.length === total ? '' : `${formatNumber(consumers.length)} of `

  const title = `Consumer report for ${where} with ${shown}${formatNumber(total)} consumers`
  const messages = new Map(streams.map(({config, state}) => [config.name, state.messages]))
  const text = (): Text => {
    const options = {title, messages, raw, streams: stream === undefined, problems: unhealthy}
    const tables: Text[] = [renderConsumerReport(consumers, options)]
    if (flags.leaders && leaders.length > 0) tables.push(renderLeaders(leaders, 'Consumers'))
    return styled`${join(tables, '\n\n')}\n`
  }

  // With --unhealthy, the table has the problems of each consumer, and `notices` has the others.
  const problemTexts = unhealthy ? [] : shortList(consumers.flatMap(consumerWarnings))
  const warnings = found.notices ?? problemTexts.map(toWarning)
  const notes = [
    ...warnings,
    ...shortList(found.missing).map((consumer) => ({text: `Not included: ${consumer}`})),
  ]
  // The server lists an offline consumer with a state of zeros, which the type of a listing hides.
  // The JSON output has these zeros, so the cast gives it the full type.
  const result = consumers as ConsumerRow<ConsumerInfo>[]
  return {text, result, warnings, missing: found.missing, notes}
}
