import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {Args, examples} from '#core/flags/flags.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {sourceFlags} from '#core/system-api/flags.ts'
import {
  byNameOrId,
  collectAnswers,
  requireAllServers,
  type ServerSelection,
} from '#core/system-api/servers.ts'
import {renderServerInfo} from '#topics/server/info.ts'
import type {Varz} from '../../api-types/monitoring.ts'

export default class ServerInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a server's configuration and state"
  static override aliases = ['server:i']
  static override examples = examples('', 'n1 --json')
  static override args = {
    server: Args.string({description: 'Name or id of the server (default: the connected one)'}),
  }
  static override flags = sourceFlags

  async run() {
    const {args, flags} = await this.parse(ServerInfo)
    const isConnected = !flags.archive && !flags.monitor
    const select = await this.selectServer(args.server, isConnected)
    const servers = await this.servers(flags)

    const {answers, faults} = await collectAnswers(servers, {
      kind: 'VARZ',
      select,
      expect: isConnected || (flags.monitor && args.server) ? 1 : undefined,
    })

    const {server, data} = only(answers, flags.archive ? '--archive' : '--monitor')
    this.log(renderServerInfo(server, data))
    return requireAllServers(data as Varz, flags.monitor ? faults : [])
  }

  private async selectServer(
    nameOrId: string | undefined,
    isConnected: boolean,
  ): Promise<ServerSelection> {
    if (nameOrId) return byNameOrId(nameOrId)
    if (!isConnected) return {}

    const {server_id: id, server_name: name} = getServerInfo(await this.connect())
    return {id, name}
  }
}

function only(answers: ServerResponse[], flag: string): ServerResponse {
  const [answer, other] = answers
  if (answer && !other) return answer
  const names = answers.map(({server}) => server.name).toSorted()
  throw new UsageError(
    `${flag} lists several servers, but this command shows only one`,
    `name one of ${names.join(', ')}`,
  )
}
