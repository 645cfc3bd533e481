import {UsageError} from '#core/base/errors.ts'
import {resolveServers, type Settings} from '#core/connection/settings/settings.ts'
import {durationFlag, examples, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {findPipeOrDevice} from '#core/os/files.ts'
import {BenchCommand} from '#topics/bench/commands/command.ts'
import {assertFlag, randomPayloadFlags, rateFlag, sizeFlag} from '#topics/bench/plan/flags.ts'
import {keepConnectedServer} from '#topics/bench/plan/servers.ts'
import type {EngineEnvironment} from '#topics/bench/run/engine.ts'

export default class Latency extends BenchCommand {
  readonly impact = 'reads'
  static override summary = 'Measure the latency between two servers'
  static override aliases = ['lat']
  static override description =
    'Publishes to the current server and receives on another one. Messages are sent on schedule (open loop); latency is measured from the scheduled time.'
  static override examples = examples(
    '--server-b nats://n2.example.net',
    '--server-b nats://n2.example.net --rate 10k --duration 30s --json',
  )
  static override flags = withDefaultsInHelp(
    {
      'server-b': textFlag('URL', 'Server to receive on (required)'),
      size: sizeFlag({summary: 'Message size, at least 8 bytes'}),
      ...randomPayloadFlags,
      rate: rateFlag({summary: 'Messages per second'}),
      duration: durationFlag({summary: 'How long to publish'}),
      assert: assertFlag,
      histogram: textFlag(
        'FILE',
        'Save the latency distribution to FILE.histogram (HdrHistogram, milliseconds)',
      ),
    },
    {size: '8B', rate: '1000', duration: '5s'},
  )

  /** Settings of the connection that receives the messages. */
  private receivingSettings!: Settings

  /** A benchmark result with `receiver`, the server that messages are received from. */
  async run() {
    const {flags} = await this.parse(Latency)
    const {rate = 1000, duration: durationMs = 5000, size = 8, histogram} = flags
    const url = flags['server-b']
    if (url === undefined) {
      throw new UsageError(
        '--server-b is missing',
        'give the URL of the server that receives the messages',
      )
    }

    const settings = await this.settings()
    this.receivingSettings = await this.connections.settingsForServers(
      resolveServers({value: url, source: {from: 'flag', name: '--server-b'}}),
    )
    // `resolveServers` falls back to the default server if the text names none, such as `,`.
    if (this.receivingSettings.server.source.from === 'default') {
      throw new UsageError('--server-b must name a server')
    }

    const msgs = Math.round((rate * durationMs) / 1000)
    if (msgs < 1) throw new UsageError('--rate and --duration: no messages to send')

    const {createInbox} = await import('#topics/subscribe/inbox.ts')
    return this.bench('latency', {
      subject: createInbox(settings['inbox-prefix']?.value),
      size,
      'random-payload': flags['random-payload'],
      throughput: rate,
      msgs,
      assert: flags.assert,
      // This only selects the benchmark with two servers. `prepareEnvironment` connects.
      'server-b': url,
      histogram: histogram && toHistogramPath(histogram),
    })
  }

  /** Called by `bench`. Adds the receiving connection to the environment of the benchmark. */
  protected override async prepareEnvironment(): Promise<EngineEnvironment> {
    const environment = await super.prepareEnvironment()
    const connection = await this.connections.open(this.receivingSettings)
    return {
      ...environment,
      settings: keepConnectedServer(environment.settings, environment.connection),
      receiving: {connection, settings: keepConnectedServer(this.receivingSettings, connection)},
    }
  }
}

/** Adds the suffix .histogram, except to pipes and devices. */
const toHistogramPath = (path: string): string =>
  findPipeOrDevice(path) === undefined ? `${path}.histogram` : path
