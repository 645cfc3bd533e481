import type {GoCompatibility} from '#core/base/compat.ts'
import {ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {countArg, examples, Flags} from '#core/flags/flags.ts'
import {formatNumber} from '#core/output/human.ts'
import {styled} from '#core/output/sanitize.ts'
import type {ServerInfo, ServerResponse} from '#core/system-api/answer.ts'
import {selected, selection, sourceFlags} from '#core/system-api/flags.ts'
import {describeUnchecked, requireAllServers} from '#core/system-api/servers.ts'
import type {Statsz} from '#topics/server/answers.ts'
import {
  LIST_ORDERS,
  orderServers,
  renderClusters,
  renderServers,
  type ServerRow,
  serversCsv,
  toServerRow,
} from '#topics/server/list.ts'

export default class ServerList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List servers'
  static override aliases = ['server:ls']
  static override examples = examples('', '3 --sort conns', '--cluster C1 --csv > servers.csv')
  static override args = {
    expect: countArg({description: 'Expected number of servers; fewer are an error (exit code 9)'}),
  }
  static override commonFlags = ['sort', 'reverse', 'cluster', 'json']
  static override flags = {
    sort: Flags.string({
      options: LIST_ORDERS,
      helpValue: 'FIELD',
      default: 'rtt',
      summary: 'Order of the servers: names ascending, numbers descending',
    }),
    reverse: Flags.boolean({char: 'R', summary: 'Reverse the order'}),
    compact: Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Show only the first part of host names',
    }),
    csv: Flags.boolean({summary: 'Print CSV with exact numbers'}),
    ...selection,
    ...sourceFlags,
  }
  static override contradictions = [{csv: ['json']}]
  static override goClient: GoCompatibility = {successes: [ExitCode.Partial]}

  /** Each server's `STATSZ` response. With `--archive` or `--monitor` it is composed of other responses. */
  async run() {
    const {args, flags} = await this.parse(ServerList)
    const {expect} = args
    const servers = await this.servers(flags)

    const found: (ServerRow & {forJson?: {server: ServerInfo; statsz: Statsz}})[] = []
    const read = (answer: ServerResponse) => {
      const {server, data: statsz} = answer
      found.push({
        ...toServerRow(answer),
        forJson: this.jsonOutput ? {server, statsz: statsz as Statsz} : undefined,
      })
    }

    const question = {kind: 'STATSZ', select: selected(flags), expect: expect || undefined} as const
    const {faults, serverCount, unchecked} = await servers.ask(question, read)

    const rows = orderServers(found, flags.sort, flags.reverse)
    if (flags.csv) {
      this.log(serversCsv(rows).trimEnd())
    } else {
      this.log(() => renderServers(rows, flags.compact))
      const clusters = renderClusters(rows)
      if (clusters) this.log(styled`\n${clusters}`)
    }

    const isUnfiltered = !flags.host && !flags.cluster && !flags.tags
    if (isUnfiltered && expect && serverCount > expect) {
      this.inform(
        `${formatNumber(serverCount)} servers are active, more than the expected ${expect}`,
      )
    }

    for (const warning of describeUnchecked(unchecked)) this.inform(warning)
    return requireAllServers(
      rows.map(({forJson}) => forJson),
      faults,
      found.length,
    )
  }
}
