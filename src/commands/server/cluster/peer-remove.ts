import {NotFoundError} from '../../../lib/base/errors.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {Args, confirmation, examples} from '../../../lib/flags/flags.ts'
import {ALL_STREAMS} from '../../../lib/jetstream/loss/announcement.ts'
import {removeServer} from '../../../lib/jetstream/loss/requests.ts'
import {stepDown} from '../../../lib/jetstream/step-down.ts'
import {forecastRemovedServer} from '../../../lib/server/removal.ts'
import {metaLeadership, readMetaGroup, refuseForeignApi} from '../../../lib/system/meta.ts'

type Removed = {server: string; peer: string; running: boolean; removed: boolean; dry_run?: boolean}

export default class ServerClusterPeerRemove extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a lost server from the JetStream cluster'
  static override description =
    'Its replicas are moved to other servers if there are enough; streams with their only copy on it are lost. Do not remove a running server: it loses JetStream until it restarts.'
  static override aliases = ['rm', 'pr'].map((name) => `server:cluster:${name}`)
  static override examples = examples('n4 --force')
  static override args = {
    server: Args.string({required: true, description: 'Name or peer id of the server'}),
  }
  static override flags = confirmation

  /** `running` is whether the server was still running. */
  async run() {
    const {args, flags} = await this.parse(ServerClusterPeerRemove)
    refuseForeignApi(await this.settings())
    const servers = await this.servers()
    const group = await readMetaGroup(servers)
    const peers = [{name: group.leader, peer: group.peer}, ...group.replicas]
    const found = peers.find(({name, peer}) => name === args.server || peer === args.server)
    if (!found) {
      throw new NotFoundError(
        `the JetStream cluster has no server ${args.server}`,
        `its servers are ${peers.map(({name}) => name).join(', ')}`,
      )
    }

    const {name, peer} = found
    const running = group.running.includes(name)
    if (running) this.warn(`WARNING: ${name} is running: it will lose JetStream until it restarts`)
    const forecasts = await forecastRemovedServer(servers, name, running)
    const result: Removed = {server: name, peer, running, removed: true}
    const effect = `remove server ${name} from the JetStream cluster`
    const announcement = await this.confirmChange(
      {effect, streams: [ALL_STREAMS], forecasts, result},
      flags,
    )

    const api = await this.jetstream()
    // A leader that removes itself cannot respond.
    if (name === group.leader) {
      await stepDown(api, metaLeadership(servers, group.running.length), {notice: this.notice})
    }

    await removeServer(api, found, announcement)

    this.logDeletion(`Removed server ${name} from the JetStream cluster`)
    return result
  }
}
