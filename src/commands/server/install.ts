import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {resolveTimeout} from '#core/connection/settings/settings.ts'
import {examples, Flags, textFlag} from '#core/flags/flags.ts'
import {DEBIAN_SUITES, type Suite} from '#topics/server-run/apt.ts'
import {installServer} from '#topics/server-run/install.ts'

export default class ServerInstall extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Install nats-server'
  static override description =
    'Installs a release for `server run` and `server exec` after verifying its SHA-256 checksum. If the releases are ' +
    'unavailable, Debian and its derivatives use the signed package of the distribution. Root is not needed: the folder is ' +
    '$XDG_CACHE_HOME/nats/server, or NATS_SERVER_CACHE. NATS_SERVER_RELEASES is the URL of a mirror of the releases. ' +
    'The download uses --http-proxy, or HTTPS_PROXY and NO_PROXY, and trusts the authorities of the system, or that of --tlsca.'
  static override examples = examples('', '--version 2.10.27', '--suite trixie')
  static override flags = {
    version: textFlag('VERSION', 'Version, for example 2.10.27; for a package also 2.10'),
    suite: Flags.string({
      options: [...DEBIAN_SUITES],
      summary: 'Install the package of this Debian suite instead of a release',
    }),
  }

  async run() {
    const {flags} = await this.parse(ServerInstall)
    const version = flags.version?.replace(/^v/, '')
    if (flags.version !== undefined && !/^v?\d+\.\d+/.test(flags.version)) {
      throw new UsageError(
        `--version: ${quote(flags.version)} is not a version`,
        'give a version such as 2.10.27',
      )
    }

    const suite = flags.suite as Suite | undefined
    const installed = await installServer({
      version,
      suite,
      timeout: resolveTimeout(flags, process.env).value,
      tlsca: flags.tlsca,
      proxy: flags['http-proxy'],
      reporter: this.reporter,
    })

    this.log(
      `${installed.source === 'cache' ? 'Already installed' : 'Installed'} nats-server ${installed.version}: ${installed.path}`,
    )
    return installed
  }
}
