import {NatsCommand} from '../../lib/command.ts'
import {allInOrder} from '../../lib/concurrent.ts'
import {findConsumers, listFlags, refuseStream, selectConsumers} from '../../lib/consumer/list.ts'
import {renderConsumerReport} from '../../lib/consumer/table.ts'
import {examples, Flags} from '../../lib/flags.ts'
import {countLeaders, renderLeaders} from '../../lib/jetstream/balance.ts'
import {consumerWarnings} from '../../lib/jetstream/consumer-health.ts'
import {checkComplete} from '../../lib/jetstream/pages.ts'
import {all, pickStream, streamArg} from '../../lib/jetstream/pick.ts'
import {streamInfo} from '../../lib/jetstream/streams.ts'
import {styled} from '../../lib/output/gate.ts'
import {counted, number, shortList} from '../../lib/output/human.ts'

export default class ConsumerReport extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Report on consumers'
  static override examples = examples('ORDERS', 'ORDERS --leaders', '-A --unhealthy', '-A --sort lag --top 10')
  static override args = {stream: streamArg}
  static override flags = {
    all,
    ...listFlags,
    raw: Flags.boolean({char: 'r', summary: 'Show exact numbers without separators and percentages'}),
    leaders: Flags.boolean({char: 'l', summary: 'Also show the number of consumer leaders per server'}),
  }

  /** `problems` only with --unhealthy. */
  async run() {
    const {args, flags} = await this.parse(ConsumerReport)
    refuseStream(args, flags)
    const {all, raw, unhealthy, 'all-streams': isAll} = flags
    const api = await this.jetstream()
    const stream = isAll ? undefined : await pickStream(api, args.stream, {all})

    const [found, one] = await allInOrder([
      findConsumers(api, stream, {all}),
      stream === undefined ? undefined : streamInfo(api, stream),
    ])
    const streams = one ? [one] : found.streams
    const consumers = selectConsumers(found.consumers, flags)
    const leaders = countLeaders(consumers.map(({cluster}) => cluster))

    const where = stream ?? counted(streams.length, 'stream')
    const total = found.consumers.length
    const shown = consumers.length === total ? '' : `${number(consumers.length)} of `
    const title = `Consumer report for ${where} with ${shown}${number(total)} consumers`
    const messages = new Map(streams.map(({config, state}) => [config.name, state.messages]))
    const options = {title, messages, raw, streams: isAll, problems: unhealthy}
    this.log(() => styled`${renderConsumerReport(consumers, options)}\n`)
    if (flags.leaders && leaders.length > 0) this.log(styled`${renderLeaders(leaders, 'Consumers')}\n`)
    const warnings = unhealthy ? [] : shortList(consumers.flatMap(consumerWarnings))
    for (const warning of warnings) this.notice(`WARNING: ${warning}`)
    checkComplete(found.missing, consumers)
    return consumers
  }
}
