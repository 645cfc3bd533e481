import type {GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {consumerNames} from '#core/jetstream/api/consumers.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {allStreamsFlag, noSelect, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {styled} from '#core/output/sanitize.ts'
import {
  filterConsumers,
  findConsumers,
  listFlags,
  needsState,
  refuseStreamWithAllStreams,
} from '#topics/consumer/list.ts'
import {renderConsumers} from '#topics/consumer/table.ts'

export default class ConsumerLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List consumers'
  static override aliases = ['consumer:list']
  static override examples = examples(
    'ORDERS',
    'ORDERS --names',
    '-A --unhealthy',
    '-A --sort lag --top 10',
  )
  static override args = {stream: streamArg}
  static override commonFlags = ['all-streams', 'unhealthy', 'names', 'sort', 'json']
  static override flags = {
    all: allStreamsFlag,
    ...listFlags,
    names: Flags.boolean({
      char: 'n',
      summary: 'Only the names; with --all-streams, the stream comes first',
    }),
    'no-select': noSelect,
  }
  static override argumentAdvice = {
    invalid: '`nats consumer info STREAM CONSUMER` shows one consumer',
  }
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  /** Names, or objects with --all-streams. With --unhealthy, the objects include `problems`. */
  async run() {
    const {args, flags} = await this.parse(ConsumerLs)
    refuseStreamWithAllStreams(args, flags)
    // --all adds the streams of buckets and object stores to --all-streams, and to the prompt.
    const {all, names, unhealthy, 'all-streams': listsAllStreams} = flags
    const api = await this.jetstream()
    const stream = listsAllStreams
      ? undefined
      : await pickStream(api, args.stream, {all, select: !flags['no-select']})

    if (stream !== undefined && (names || this.jsonOutput) && !needsState(flags)) {
      const list = (await consumerNames(api, stream)).sort()
      for (const name of list) this.log(name)
      return list
    }

    const found = await findConsumers(api, stream, {all, unhealthy})
    const consumers = filterConsumers(found.consumers, flags)
    // Consumers that could not be read are reported at the end, so "No Consumers" would be wrong.
    const other = found.missing.length > 0 ? 'other ' : ''

    if (names) {
      for (const {stream_name, name} of consumers) {
        this.log(listsAllStreams ? `${stream_name} ${name}` : name)
      }
    } else if (consumers.length === 0) {
      this.log(`No ${other}Consumers ${unhealthy ? 'with a problem' : 'defined'}`)
    } else {
      this.log(
        () =>
          styled`${renderConsumers(consumers, {streams: listsAllStreams, problems: unhealthy})}\n`,
      )
    }

    // With --unhealthy: problems that belong to no single consumer, and what to do.
    if (!this.jsonOutput) found.notices?.forEach(this.reporter.report)

    const result = listsAllStreams
      ? consumers.map(({stream_name, name, problems}) => ({stream_name, name, problems}))
      : consumers.map(({name}) => name)
    checkComplete(found.missing, result)
    return result
  }
}
