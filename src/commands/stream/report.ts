import type {GoCompatibility} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, type FlagValues, textFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {checkComplete, describeMissing} from '#core/jetstream/api/pages.ts'
import {listReachableStreams, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {countLeaders, renderLeaders} from '#core/jetstream/cluster/leaders.ts'
import {listConsumerWarnings} from '#core/jetstream/health/all-consumers.ts'
import {findMirrorOrigin} from '#core/jetstream/health/mirror.ts'
import {streamWarnings} from '#core/jetstream/health/stream.ts'
import {findPipeOrDevice} from '#core/os/files.ts'
import {shortList} from '#core/output/human.ts'
import {toWarning} from '#core/output/reporter.ts'
import {join, styled, type Text} from '#core/output/sanitize.ts'
import {csvAndWatch} from '#core/system-api/flags.ts'
import {
  listReplications,
  renderReplication,
  renderReport,
  renderReportCsv,
  sortStreams,
} from '#topics/stream/report.ts'

const STDOUT_DESCRIPTOR = 1

export default class StreamReport extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Report on all streams'
  static override examples = examples('', '--messages --leaders', '--dot streams.dot', '--csv')
  static override commonFlags = ['subject', 'messages', 'consumers', 'storage', 'leaders', 'watch']
  static override flags = {
    all: Flags.boolean({
      char: 'a',
      allowNo: true,
      default: true,
      summary: 'Include the streams of key-value buckets and object stores',
    }),
    subject: textOrNoneFlag('SUBJECT', 'Only streams that store this subject'),
    cluster: textOrNoneFlag('NAME', 'Only streams in this cluster'),
    consumers: Flags.boolean({char: 'o', summary: 'Sort by number of consumers'}),
    messages: Flags.boolean({char: 'm', summary: 'Sort by number of messages'}),
    name: Flags.boolean({char: 'n', summary: 'Sort by name'}),
    storage: Flags.boolean({char: 't', summary: 'Sort by storage type'}),
    raw: Flags.boolean({char: 'r', summary: 'Print exact numbers without separators and units'}),
    dot: textFlag('FILE', 'Write a Graphviz file of mirrors and sources'),
    leaders: Flags.boolean({char: 'l', summary: 'Show the number of stream leaders per server'}),
    ...csvAndWatch,
  }
  static override contradictions = [{csv: ['json', 'watch', 'leaders'], watch: ['dot']} as const]
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  async run() {
    const {flags} = await this.parse(StreamReport)
    this.checkOutputFile(flags.dot)
    const usesStdout =
      !this.jsonOutput &&
      flags.dot !== undefined &&
      findPipeOrDevice(flags.dot) === STDOUT_DESCRIPTOR
    if (usesStdout && flags.csv) {
      throw new UsageError('--csv and --dot would both write to stdout', 'give --dot a file name')
    }
    if (flags.watch === undefined) this.notice('Obtaining Stream stats')
    const api = await this.jetstream()

    const round = () => createReport(api, flags)
    if (flags.watch !== undefined) {
      const {watchReport} = await import('#core/output/live/watch.ts')
      const {interrupt, reporter, jsonOutput: json} = this
      await watchReport(round, {interval: flags.watch, interrupt, json, reporter})
      return undefined
    }

    const {text, result, warnings, unreachable} = await round()
    if (flags.dot) {
      const {writePrivateReport} = await import('#core/os/output-file.ts')
      const {toDot} = await import('#topics/stream/dot.ts')
      writePrivateReport(flags.dot, toDot(result.replication), this.reporter)
    }
    if (flags.csv) {
      this.log(renderReportCsv(result.streams).trimEnd())
    } else if (result.streams.length > 0 || unreachable.length === 0) {
      // If --dot writes to stdout, the report goes to stderr.
      this.logBeside({usesStdout}, text)
    }

    if (!this.jsonOutput) warnings.forEach(this.reporter.report)
    checkComplete(unreachable, result)
    return result
  }
}

/**
 * `warnings` follow a single report. --watch shows `notes` instead, which also name the streams
 * that are left out. `unreachable` describes these streams; `missing` and `offline` are the lists
 * of the server, for JSON.
 */
async function createReport(api: JetStreamApi, flags: FlagValues<typeof StreamReport.flags>) {
  const listing = await listReachableStreams(api, flags.subject)
  const {items, missing, offline} = listing
  const order =
    (['consumers', 'messages', 'name', 'storage'] as const).find((name) => flags[name]) ?? 'bytes'
  const isShown = (name: string) => flags.all || !isSystemStream(name)
  const unreachable = describeMissing(listing, (name) => (isShown(name) ? name : undefined))
  const isInCluster = (name?: string) => flags.cluster === undefined || name === flags.cluster
  const streams = sortStreams(items, order).filter(
    ({config, cluster}) => isShown(config.name) && isInCluster(cluster?.name),
  )
  const online = streams.filter(isOnline)
  const replication = listReplications(online)
  const leaders = countLeaders(streams.map(({cluster}) => cluster))

  const text = (): Text => {
    if (streams.length === 0) return unreachable.length === 0 ? 'No Streams defined' : ''
    const {raw = false} = flags
    const tables: Text[] = [renderReport(streams, raw)]
    if (replication.length > 0) tables.push(renderReplication(replication, raw))
    if (flags.leaders && leaders.length > 0) tables.push(renderLeaders(leaders, 'Streams'))
    return styled`${join(tables, '\n\n')}\n`
  }

  const problemTexts = [
    ...streams.flatMap((info) => streamWarnings(info, findMirrorOrigin(info, items))),
    ...(await listConsumerWarnings(api, online)),
  ]
  const warnings = shortList(problemTexts).map(toWarning)
  const notes = [
    ...warnings,
    ...shortList(unreachable).map((stream) => ({text: `Not included: ${stream}`})),
  ]
  const result = {
    // The server lists an offline stream with a state of zeros, which the type of a listing hides.
    // The JSON output has these zeros, so the cast gives it the full type.
    streams: streams as StreamInfo[],
    replication,
    leaders: leaders.map(({led, ...leader}) => ({...leader, streams: led})),
    missing,
    offline,
  }
  return {text, result, warnings, unreachable, notes}
}
