import {followsGoClient} from '#core/base/compat.ts'
import {NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {toId} from '#core/base/key-ids.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, sequenceArg} from '#core/flags/flags.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {commandServer} from '#core/system-api/requests.ts'
import {askOne, byNameOrId, isSelected, noSuchServer} from '#core/system-api/servers.ts'
import type {Connection} from '#topics/server/answers.ts'
import {serverRequestFlags, toServerSelection, warnOfPages} from '#topics/server/request.ts'

const {archive: _, ...flags} = serverRequestFlags
const CLIENT = {cid: 0, kind: '', name: '', ip: '', port: 0, authorized_user: '', account: ''}

export default class ServerRequestKick extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Disconnect a client'
  static override description =
    '`nats server report connections` shows the id of a client (CID). Most clients reconnect, to another server if there is one.'
  static override examples = examples('17 n1')
  static override args = {
    client: sequenceArg({required: true, description: 'Id of the client on the server'}),
    server: Args.string({required: true, description: 'Name or id of the server'}),
  }
  static override flags = flags

  async run() {
    const {args, flags} = await this.parse(ServerRequestKick)
    warnOfPages(flags, this.reporter)
    const {client: cid, server: word} = args
    const select = byNameOrId(word)
    const servers = await this.servers()

    // Unlike CONNZ, this fails outside the system account.
    const {server} = await askOne(servers, {kind: 'STATSZ', select})
    if (!isSelected(server, toServerSelection(flags))) {
      throw noSuchServer({...toServerSelection(flags), ...select}, [server.name])
    }

    const question = {kind: 'CONNZ', options: {auth: true, cid}, select} as const
    const {data} = await askOne(servers, question)
    const [client] = fitToModel(data, {connections: [CLIENT]}).connections
    if (!client) throw new NotFoundError(`server ${server.name} has no client ${cid}`)

    const {timeout} = await this.settings()
    await commandServer(await this.connect(), server, 'KICK', {cid}, timeout.value)
    const {name, ip, port, authorized_user: user, account} = client
    const who = [
      name,
      user && `user ${toId(user)}`,
      account && `account ${account}`,
      `${ip}:${port}`,
    ].filter(Boolean)
    if (!followsGoClient()) {
      this.notice(`Disconnected client ${cid} from server ${server.name}: ${who.join(', ')}`)
    }

    const result = {server, cid, client: client as typeof CLIENT & Partial<Connection>}
    // All `server request` commands print JSON, even without --json.
    this.log(toJson(result, 2))
    return result
  }
}
