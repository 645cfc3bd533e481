import {mapConcurrently} from '#core/base/concurrent.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {confirmation, examples, sequence, textFlag} from '#core/flags/flags.ts'
import {type JetStreamApi, withErrorPrefix} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {type PurgeSelection, purgeStream} from '#core/jetstream/api/destructive/requests.ts'
import {pickOptions, pickStream} from '#core/jetstream/api/pick.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {correctSelection, countPurged} from '#core/jetstream/loss/purge.ts'
import {checkAsShown, checkDeletable} from '#core/jetstream/loss/remove.ts'
import {warnIfBeyond} from '#core/jetstream/read/check-sequence.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {positionFlag} from '#core/jetstream/read/position.ts'
import {checkSubject} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import {BulkCommand, type BulkStep} from '#topics/stream/bulk/command.ts'
import {
  matchAll,
  PATTERNS,
  refuseAll,
  selectStreams,
  selectsMultipleStreams,
  streamsArg,
} from '#topics/stream/bulk/select.ts'
import {renderStreamState} from '#topics/stream/info.ts'
import {renderSelected} from '#topics/stream/selected.ts'

/** A time that another machine has just printed may be this far ahead. */
const CLOCK_MS = 60_000

type Options = PurgeSelection & {force?: boolean}
type Purged = StreamInfo & {purged: Integer; dry_run?: boolean}

export default class StreamPurge extends BulkCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete messages, but keep the stream'
  static override description =
    `${PATTERNS} --subject, --seq, --before and --keep apply to each stream.`
  static override examples = examples(
    'ORDERS --keep 100 --force',
    'ORDERS --subject "orders.eu.>" --force',
    'ORDERS --before 7d --force',
    "'TEST_*' --dry-run",
  )
  static override args = {stream: streamsArg}
  static override flags = {
    all: matchAll,
    ...confirmation,
    subject: textFlag('SUBJECT', 'Delete only messages on this subject (wildcards allowed)'),
    seq: sequence({summary: 'Delete messages below this sequence'}),
    before: positionFlag({
      summary: 'Delete messages before this sequence or time: 2026-11-21T21:16:59Z, 2h (ago)',
    }),
    keep: sequence({helpValue: 'MESSAGES', summary: 'Keep this many of the newest messages'}),
  }
  static override contradictions = [{seq: ['keep', 'before'], before: ['keep']}]
  static override argumentAdvice = {invalid: 'give a subject with --subject'}

  /** With several names or a pattern, an array of these objects. */
  async run(): Promise<Purged | Purged[]> {
    const {args, flags} = await this.parse(StreamPurge)
    const words = args.stream ?? []
    refuseAll(words, flags)
    if (flags.subject !== undefined) checkSubject(flags.subject, '--subject', {wildcards: true})
    const api = await this.jetstream()
    const {subject: filter, before, keep, force} = flags

    if (before && 'time' in before && before.time > Date.now() + CLOCK_MS) {
      this.warn('--before is in the future, so even the newest messages are deleted')
    }

    const isBulk = await selectsMultipleStreams(api, words)
    const plan = async (info: StreamInfo, isCounted = true) => {
      if (isCounted) checkDeletable([info.config], 'deny_purge')
      const end = {stream: info.config.name, last: info.state.last_seq}
      const seq = before
        ? await findSequence(api, info.config.name, before, this.reporter)
        : flags.seq
      if (flags.seq) warnIfBeyond('--seq', flags.seq, end, this.reporter)
      const selection = {filter, seq, keep}
      this.warnOfJump(end, selection)
      const count = isCounted ? await countPurged(api, info, selection, this.reporter) : 0
      const corrected = await correctSelection(api, info, selection)
      return {count, step: this.purge(api, info, count, {...corrected, force}, isBulk)}
    }

    if (isBulk) {
      const streams = await selectStreams(api, words, {all: flags.all, reporter: this.reporter})
      const plans = await mapConcurrently(streams, CONCURRENCY.scans, (info) => plan(info))
      const counts = plans.map(({count}) => count)
      const total = counts.reduce(plus, 0)
      const effect = `purge ${counted(total, 'message')} from ${counted(streams.length, 'stream')}`
      const steps = plans.map(({step}) => step)
      const table = renderSelected(streams, counts)
      return this.changeSeveral(
        {table, effect, streams: steps.map(({name}) => name), isChange: total > 0, steps},
        flags,
      )
    }

    const info = await streamInfo(api, await pickStream(api, words[0], pickOptions(flags)))
    // Counting can take long, and --force does not show the number.
    const {count: expected, step} = await plan(info, !force || flags['dry-run'] === true)
    const effect = `purge ${counted(expected, 'message')} from ${info.config.name}`

    const run = async (announcement: Announcement) => {
      const result = await step.run(announcement)
      this.log(`\n${renderStreamState(result)}`)
      return result
    }

    return this.changeOne(
      {effect, streams: [step.name], isChange: expected > 0},
      {...step, run},
      flags,
    )
  }

  private warnOfJump({stream, last}: {stream: string; last: Integer}, selection: PurgeSelection) {
    const {filter = '>', seq = 0} = selection
    if (filter !== '>' || seq <= plus(last, 1)) return
    this.warn(
      `this deletes all messages in ${stream}, and the next message will have sequence ${seq}`,
    )
  }

  private purge(
    api: JetStreamApi,
    info: StreamInfo,
    expected: Integer,
    {force, ...selection}: Options,
    isBulk: boolean,
  ): BulkStep<Purged> {
    const {name} = info.config
    return {
      name,
      expected: {...info, purged: expected},
      run: async (announcement) => {
        if (!force) checkAsShown(info, await streamInfo(api, name))
        const purged = await withErrorPrefix(
          'could not purge Stream',
          purgeStream(api, name, selection, announcement),
        )
        const outcome = `Purged ${counted(purged, 'message')} from ${name}`
        if (isBulk) this.changes.logDeletion(outcome)
        else this.changes.concludeDeletion(outcome)
        return {...(await streamInfo(api, name)), purged}
      },
    }
  }
}
