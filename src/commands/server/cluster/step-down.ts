import {NatsCommand} from '#core/command.ts'
import {examples, force, textOrNoneFlag} from '#core/flags/flags.ts'
import {stepDown} from '#core/jetstream/cluster/step-down.ts'
import {readNamedDomain, selectDomain} from '#core/system-api/domain.ts'
import {tagsFlag} from '#core/system-api/flags.ts'
import {metaLeadership, readMetaGroup} from '#core/system-api/meta.ts'

export default class ServerClusterStepDown extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Elect a new JetStream meta leader'
  static override description =
    'The current leader steps down. For a moment, streams and consumers cannot be created or deleted; messages are not affected. At a terminal it asks for confirmation.'
  static override aliases = ['stepdown', 'sd', 'elect', 'down', 'd'].map(
    (name) => `server:cluster:${name}`,
  )
  static override examples = examples('--force', '--host n2')
  static override flags = {
    host: textOrNoneFlag('SERVER', 'Preferred new leader'),
    cluster: textOrNoneFlag('NAME', 'Cluster of the new leader'),
    tags: tagsFlag('Tag of the new leader (repeatable: all must match)'),
    force,
  }

  async run() {
    const {flags} = await this.parse(ServerClusterStepDown)
    const domain = readNamedDomain(await this.settings())
    const system = await this.servers()
    const api = await this.jetstream()
    const servers = await selectDomain(system, api, domain)

    const {name: cluster, leader: previous, running} = await readMetaGroup(servers)
    const question = `Really make the meta leader ${previous} step down?`
    await this.changes.confirm(question, flags, {kind: 'optional'})

    const leader = await stepDown(api, metaLeadership(servers, running.length), {
      preferred: flags.host,
      flag: '--host',
      placement: {cluster: flags.cluster, tags: flags.tags},
      reporter: this.reporter,
    })

    this.notice(`New leader elected "${leader}"`)
    return {cluster, previous, leader}
  }
}
