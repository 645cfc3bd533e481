import type {GoCompatibility} from '#core/base/compat.ts'
import {followsGoClient} from '#core/base/compat.ts'
import {type ErrorDescription, ExitCode, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, tcpPortFlag, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {outputFlags, writeOutfile} from '#topics/diagnosis/check/command.ts'
import {readChecks} from '#topics/diagnosis/check/config-file.ts'
import {startExporter} from '#topics/diagnosis/check/exporter.ts'
import {CODES} from '#topics/diagnosis/check/run.ts'

const {format, namespace, outfile} = outputFlags('text')

export default class ServerCheckExporter extends NatsCommand<{url: string}> {
  readonly impact = 'reads'
  static override summary = 'Export check results to Prometheus'
  static override description =
    'Runs the checks of a configuration file on each request to /metrics. / shows the results as text. On SIGHUP, the file and ' +
    'the certificate are read again. See `nats help checks` for the format of the file and the configuration of Prometheus.'
  static override examples = examples(
    '--config checks.yaml',
    '--config checks.yaml --host 0.0.0.0 --port 9100 --timeout 2s',
  )
  static override commonFlags = ['config', 'port', 'host']
  static override flags = withDefaultsInHelp(
    {
      config: Flags.string({
        required: true,
        helpValue: 'FILE',
        summary: 'YAML file with the checks',
      }),
      port: tcpPortFlag({summary: 'Port to listen on, 0 for a free one'}),
      host: textFlag('HOST', 'Address to listen on, 0.0.0.0 for all'),
      'https-key': textFlag('FILE', 'Private key for HTTPS (PEM)'),
      'https-certificate': textFlag('FILE', 'Certificate for HTTPS (PEM)'),
      format: {...format, summary: 'Format of the page at /'},
      namespace,
      outfile: {...outfile, summary: 'Write the URL of the metrics to a file instead of stdout'},
    },
    {port: '8080', host: '127.0.0.1'},
  )
  static override goClient: GoCompatibility = {isCheck: true}

  /**
   * Returns the exit code for `unknown` if the command line or file is invalid, like all checks: in
   * monitoring, 2 means critical.
   */
  protected override toExitCode({exitCode}: ErrorDescription): number {
    return exitCode === ExitCode.Usage ? CODES.unknown : exitCode
  }

  async run() {
    const {flags} = await this.parse(ServerCheckExporter)
    const {
      port = 8080,
      format = 'text',
      namespace,
      outfile,
      'https-key': key,
      'https-certificate': cert,
    } = flags
    if ((key === undefined) !== (cert === undefined)) {
      throw new UsageError(
        '--https-key and --https-certificate must be used together',
        'give both, or neither',
      )
    }

    const exporter = await startExporter({
      port,
      host: flags.host || (followsGoClient() ? undefined : '127.0.0.1'),
      format,
      namespace,
      tls: key === undefined || cert === undefined ? undefined : {key, cert},
      load: () => readChecks(flags.config, (context) => this.settings(context)),
      reporter: this.reporter,
    })

    const {url} = exporter
    if (!flags.host && !followsGoClient()) {
      this.inform('Listening only on this machine; for others, add --host 0.0.0.0')
    }
    if (outfile === undefined) this.log(url)
    else writeOutfile(outfile, url)

    this.emit({url})

    this.interruption.onHangup = () => void exporter.reload()
    // The exporter runs until a signal other than SIGHUP arrives.
    await new Promise((resolve) => this.interruption.passTo(resolve))
    exporter.stop()
  }
}
