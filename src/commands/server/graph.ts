import {growth, plus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {drawPlots, needTerminal} from '#core/output/live/graph.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {
  askOne,
  byNameOrId,
  findOnlyServerName,
  isServerId,
  nameAfterOutage,
} from '#core/system-api/servers.ts'

const TRAFFIC = {msgs: 0}
const STATISTICS = {
  cpu: 0,
  mem: 0,
  connections: 0,
  sent: TRAFFIC,
  received: TRAFFIC,
  jetstream: {stats: {memory: 0, storage: 0, api: {total: 0, errors: 0}}},
}

export default class ServerGraph extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Plot a server's load"
  static override examples = examples('n1', 'n1 --jetstream')
  static override args = {
    server: Args.string({description: 'Name or id of the server (default: the only one)'}),
  }
  static override flags = {
    jetstream: Flags.boolean({
      char: 'j',
      summary: 'Plot JetStream storage and API requests instead',
    }),
    // As in the Go client, -j is not --json here.
    json: Flags.boolean({hidden: true, summary: 'Print JSON'}),
  }

  async run() {
    const {args, flags} = await this.parse(ServerGraph)
    needTerminal()
    const servers = await this.servers()
    let server = args.server ?? (await findOnlyServerName(servers))
    let lastRequestSucceeded = true

    const messageRate = growth()
    const requestRate = growth()
    const errorRate = growth()

    const sample = async (): Promise<{[caption: string]: number | undefined}> => {
      if (!lastRequestSucceeded) server = await nameAfterOutage(servers, server, args.server)
      lastRequestSucceeded = false
      const {data} = await askOne(servers, {kind: 'STATSZ', select: byNameOrId(server)})
      lastRequestSucceeded = true

      const {cpu, mem, connections, sent, received, jetstream} = fitToModel(data, STATISTICS)
      const {memory, storage, api} = jetstream.stats

      if (flags.jetstream) {
        return {
          'API Requests / second': requestRate(api.total),
          'API Errors / second': errorRate(api.errors),
          'File Storage (bytes)': Number(storage),
          'Memory Storage (bytes)': Number(memory),
        }
      }

      return {
        'CPU %': Number(cpu),
        'Memory (bytes)': Number(mem),
        Connections: Number(connections),
        'Messages / second': messageRate(plus(sent.msgs, received.msgs)),
      }
    }

    // A missing server may be restarting. It then gets a new id, so waiting for an id is futile.
    await drawPlots(() => `Server Statistics for ${server}`, sample, this.interrupt, {
      waitsIfMissing: !isServerId(args.server ?? ''),
    })
  }
}
