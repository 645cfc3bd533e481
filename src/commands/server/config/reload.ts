import {CliError, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, force} from '#core/flags/flags.ts'
import {localTime} from '#core/output/human.ts'
import {renderRecord} from '#core/output/layout/record.ts'
import {fitToModel, pickModelFields, textFields} from '#core/system-api/conform.ts'
import {commandServer} from '#core/system-api/requests.ts'
import {askOne, byNameOrId, type ServerSelection, type Servers} from '#core/system-api/servers.ts'

export default class ServerConfigReload extends NatsCommand {
  readonly impact = 'writes'
  static override summary = "Reload a server's configuration"
  static override description =
    'It is an error (exit code 10) if the server has lost JetStream: version 2.10 disables it if it was enabled on the command line only.'
  static override examples = examples('n1 --force')
  static override args = {
    id: Args.string({required: true, description: 'Name or id of the server'}),
  }
  static override flags = {force: Flags.boolean({...force, allowNo: true})}

  /** The state after the reload. */
  async run() {
    const {args, flags} = await this.parse(ServerConfigReload)
    const servers = await this.servers()
    const before = await readConfiguration(servers, byNameOrId(args.id))
    const {id, server: name, version: ver} = before
    await this.changes.confirm(`Really reload the configuration of server ${name}?`, flags)

    const {timeout} = await this.settings()
    await commandServer(await this.connect(), {id, name, ver}, 'RELOAD', {}, timeout.value)
    const after = await readConfiguration(servers, {id})

    this.log(renderConfiguration(after))
    checkJetStream(before, after)
    this.changes.logOutcomeLast(`Server ${name} has reloaded its configuration`)
    return after
  }
}

type Configuration = Awaited<ReturnType<typeof readConfiguration>>

async function readConfiguration(servers: Servers, select: ServerSelection) {
  const {server, data} = await askOne(servers, {kind: 'VARZ', select})
  const {jetstream} = fitToModel(data, {jetstream: {config: {store_dir: ''}}})
  return {
    server: server.name,
    id: server.id,
    ...pickModelFields(data, textFields('version', 'start', 'config_load_time', 'config_digest')),
    jetstream: jetstream.config.store_dir !== '',
  }
}

const renderConfiguration = (configuration: Configuration): string =>
  renderRecord(`Server information for ${configuration.server} (${configuration.id})`, [
    {
      title: 'Process Details',
      rows: [
        ['Version', configuration.version],
        ['Start Time', localTime(configuration.start)],
        ['Configuration Load Time', localTime(configuration.config_load_time)],
        ['Configuration Digest', configuration.config_digest || undefined],
        ['JetStream', configuration.jetstream],
      ],
    },
  ])

/** @throws CliError when a reload has disabled JetStream (nats-server#6606) */
function checkJetStream(before: Configuration, after: Configuration): void {
  if (!before.jetstream || after.jetstream) return
  throw new CliError(
    `server ${after.server} has lost JetStream: its configuration file does not enable it`,
    {
      exitCode: ExitCode.Different,
      hint: 'add `jetstream {…}` to the file, or restart the server if JetStream is enabled on its command line',
      result: after,
    },
  )
}
