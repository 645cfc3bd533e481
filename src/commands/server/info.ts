import type {Varz} from '../../api-types/monitoring.ts'
import {UsageError} from '../../lib/base/errors.ts'
import {NatsCommand} from '../../lib/command.ts'
import {getServerInfo} from '../../lib/connection/servers.ts'
import {Args, examples} from '../../lib/flags/flags.ts'
import {renderServerInfo} from '../../lib/server/info.ts'
import type {Answer} from '../../lib/system/answer.ts'
import {archive} from '../../lib/system/flags.ts'
import {byNameOrId, collectAnswers, type ServerSelection} from '../../lib/system/servers.ts'

export default class ServerInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a server's configuration and state"
  static override aliases = ['server:i']
  static override examples = examples('', 'n1 --json')
  static override args = {
    server: Args.string({description: 'Name or id of the server (default: the connected one)'}),
  }
  static override flags = {archive}

  async run() {
    const {args, flags} = await this.parse(ServerInfo)
    const select = await this.selectServer(args.server, flags.archive)
    const servers = await this.servers(flags.archive)

    const {answers} = await collectAnswers(servers, {
      kind: 'VARZ',
      select,
      expect: flags.archive ? undefined : 1,
    })

    const {server, data} = only(answers)
    this.log(renderServerInfo(server, data))
    return data as Varz
  }

  private async selectServer(nameOrId?: string, archive?: string): Promise<ServerSelection> {
    if (nameOrId) return byNameOrId(nameOrId)
    if (archive) return {}

    const {server_id: id, server_name: name} = getServerInfo(await this.connect())
    return {id, name}
  }
}

function only(answers: Answer[]): Answer {
  const [answer, other] = answers
  if (answer && !other) return answer
  const names = answers.map(({server}) => server.name).toSorted()
  throw new UsageError('--archive has several servers', `name one of ${names.join(', ')}`)
}
