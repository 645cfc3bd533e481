import {NatsCommand} from '../../lib/command.ts'
import {writeNamedFile} from '../../lib/files.ts'
import {examples, Flags, filterFlag, text} from '../../lib/flags.ts'
import {countLeaders, renderLeaders} from '../../lib/jetstream/balance.ts'
import {warningsOfAll} from '../../lib/jetstream/consumer-health.ts'
import {isSystemStream} from '../../lib/jetstream/name.ts'
import {checkComplete, describeMissing} from '../../lib/jetstream/pages.ts'
import {streamWarnings} from '../../lib/jetstream/stream-health.ts'
import {listReachableStreams} from '../../lib/jetstream/streams.ts'
import {styled} from '../../lib/output/gate.ts'
import {shortList} from '../../lib/output/human.ts'
import {renderReplication, renderReport, replicationsOf, sortStreams, toDot} from '../../lib/stream/report.ts'

export default class StreamReport extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Report on all streams'
  static override examples = examples('', '--messages --leaders', '--dot streams.dot')
  static override flags = {
    all: Flags.boolean({
      char: 'a',
      allowNo: true,
      default: true,
      summary: 'Include the streams of key-value buckets and object stores',
    }),
    subject: filterFlag('SUBJECT', 'Only streams that store this subject'),
    cluster: filterFlag('NAME', 'Only streams in this cluster'),
    consumers: Flags.boolean({char: 'o', summary: 'Sort by number of consumers'}),
    messages: Flags.boolean({char: 'm', summary: 'Sort by number of messages'}),
    name: Flags.boolean({char: 'n', summary: 'Sort by name'}),
    storage: Flags.boolean({char: 't', summary: 'Sort by storage type'}),
    raw: Flags.boolean({char: 'r', summary: 'Print exact numbers without separators and units'}),
    dot: text('FILE', 'Write a Graphviz file of mirrors and sources'),
    leaders: Flags.boolean({char: 'l', summary: 'Show the number of stream leaders per server'}),
  }

  async run() {
    const {flags} = await this.parse(StreamReport)
    this.notice('Obtaining Stream stats')
    const api = await this.jetstream()
    const listing = await listReachableStreams(api, flags.subject)
    const {items, missing, offline} = listing
    const order = (['consumers', 'messages', 'name', 'storage'] as const).find((name) => flags[name]) ?? 'bytes'
    const isShown = (name: string) => flags.all || !isSystemStream(name)
    const unreachable = describeMissing(listing, (name) => (isShown(name) ? name : undefined))
    const streams = sortStreams(items, order).filter(
      ({config, cluster}) => isShown(config.name) && (flags.cluster ?? cluster?.name) === cluster?.name,
    )
    const replication = replicationsOf(streams)
    const leaders = countLeaders(streams.map(({cluster}) => cluster))
    if (flags.dot) writeNamedFile(flags.dot, toDot(replication), this.warn)

    if (streams.length > 0) this.log(() => styled`${renderReport(streams, flags.raw)}\n`)
    else if (unreachable.length === 0) this.log('No Streams defined')
    if (replication.length > 0) this.log(() => styled`${renderReplication(replication, flags.raw)}\n`)
    if (flags.leaders && leaders.length > 0) this.log(styled`${renderLeaders(leaders, 'Streams')}\n`)
    const warnings = [...streams.flatMap(streamWarnings), ...(await warningsOfAll(api, streams))]
    for (const warning of shortList(warnings)) this.notice(`WARNING: ${warning}`)
    const report = {
      streams,
      replication,
      leaders: leaders.map(({led, ...leader}) => ({...leader, streams: led})),
      missing,
      offline,
    }
    checkComplete(unreachable, report)
    return report
  }
}
