import {serverHas} from '#core/base/server-versions.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {accountInfo, type AccountInfo as JetStreamInfo} from '#core/jetstream/api/requirements.ts'
import {renderRecord} from '#core/output/layout/record.ts'
import {accountSections, identify, identitySections, listNearLimits} from '#topics/account/info.ts'

const UNKNOWN_USER =
  'Your user, expiry and permissions are unknown: asking for them needs the permission to publish to $SYS.REQ.USER.INFO. `nats auth explain FILE.creds` reads them from credentials'

export default class AccountInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show the connected account, its limits and usage'
  static override description =
    'If JetStream is not enabled for the account, this is reported and the exit code is still 0. "System Account" is "not measured" if the user may not ask the server. In JSON, system_account_measured is then false, and system_account is a guess from the name.'
  static override aliases = ['account:nfo']
  static override examples = examples('', '--json')

  async run() {
    await this.parse(AccountInfo)
    const nc = await this.connect()
    const asked: Promise<JetStreamInfo | {error: string}> = accountInfo(
      await this.jetstream(),
    ).catch((error) => ({
      error: error.message,
    }))

    const [identity, jetstream] = await Promise.all([
      identify(nc, this.connections.hasMinimalRequests),
      asked,
    ])

    const isRefused = !identity.account && serverHas(identity.server_version, 'userInfo')
    if (isRefused) this.notice(UNKNOWN_USER)
    const head = identitySections(identity)
    if ('error' in jetstream) {
      this.log(`${renderRecord('Account Information', head)}\n`)
      this.log(`    Could not obtain account information: ${jetstream.error}`)
    } else {
      const sections = accountSections(jetstream as JetStreamInfo, identity.max_payload)
      this.log(`${renderRecord('Account Information', [...head, ...sections])}\n`)
      for (const {text} of listNearLimits(jetstream as JetStreamInfo)) {
        this.reporter.warnUnlessJson(text)
      }
    }

    return {...identity, jetstream}
  }
}
