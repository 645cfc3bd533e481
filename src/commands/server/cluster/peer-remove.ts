import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import {ALL_STREAMS, type LossRecord} from '#core/jetstream/api/destructive/announcement.ts'
import {removeServer} from '#core/jetstream/api/destructive/requests.ts'
import {stepDown} from '#core/jetstream/cluster/step-down.ts'
import {readNamedDomain, selectDomain} from '#core/system-api/domain.ts'
import {metaLeadership, pickMember, readMetaGroup} from '#core/system-api/meta.ts'
import {forecastRemovedServer} from '#topics/server/removal.ts'

type Removed = Partial<LossRecord> & {
  server: string
  peer: string
  running: boolean
  removed: boolean
  dry_run?: boolean
}

export default class ServerClusterPeerRemove extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a lost server from the JetStream cluster'
  static override description =
    'Its replicas are moved to other servers if there are enough; streams with their only copy on it are lost. A running server loses JetStream until it restarts: move its streams away first with `nats server cluster evacuate`.'
  static override aliases = ['rm', 'pr'].map((name) => `server:cluster:${name}`)
  static override examples = examples('n4 --force')
  static override args = {
    server: Args.string({required: true, description: 'Name or peer id of the server'}),
  }
  static override flags = confirmationFlags

  /** `running` is whether the server was still running. */
  async run() {
    const {args, flags} = await this.parse(ServerClusterPeerRemove)
    const domain = readNamedDomain(await this.settings())
    const system = await this.servers()
    const api = await this.jetstream()
    const servers = await selectDomain(system, api, domain)

    const group = await readMetaGroup(servers)
    const found = await pickMember(group, args.server)
    const {name, peer} = found
    const running = group.running.includes(name)
    const {version} = getServerInfo(api.connection)
    const {forecasts, isEmpty} = await forecastRemovedServer(servers, name, running, version)
    if (isEmpty) {
      this.notice(`${name} has no streams; stop it after this`)
    } else if (running) {
      this.warn(`${name} is running: it will lose JetStream until it restarts`)
      this.notice(
        `To copy its streams to other servers first: ${shellLine`nats server cluster evacuate ${name}`}`,
      )
    }

    const result: Removed = {server: name, peer, running, removed: true}
    const effect = `remove server ${name} from the JetStream cluster`
    const announcement = await this.changes.confirmLoss(
      {effect, streams: [ALL_STREAMS], forecasts, result},
      flags,
    )

    // A leader that removes itself cannot respond.
    if (name === group.leader) {
      await stepDown(api, metaLeadership(servers, group.running.length), {reporter: this.reporter})
    }

    await removeServer(api, found, announcement)

    this.changes.logDeletion(`Removed server ${name} from the JetStream cluster`)
    return result
  }
}
