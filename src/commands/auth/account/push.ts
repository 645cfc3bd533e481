import {AccountCommand} from '../../../lib/auth/command.ts'
import {shownTime} from '../../../lib/auth/render.ts'
import {lookUp, push, serverNames} from '../../../lib/auth/resolver.ts'
import {accountArg, operatorFlag} from '../../../lib/auth/select.ts'
import {CliError, ExitCode} from '../../../lib/base/errors.ts'
import {examples, Flags, force} from '../../../lib/flags/flags.ts'

export default class AuthAccountPush extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Push an account to the servers'
  static override description =
    'Needs a user of the system account, and servers with the NATS resolver (`resolver: {type: full}`). Asks before overwriting a newer version. The exit code is 9 if some servers rejected it, and 1 if all did.'
  static override examples = examples('SHOP --context ACME-sys')
  static override args = {account: accountArg}
  static override flags = {
    operator: operatorFlag,
    show: Flags.boolean({summary: 'Print the JWT as well'}),
    force,
  }

  async run() {
    const {flags, account} = await this.parseAccount(AuthAccountPush)
    this.finishChanges()
    const {name, jwt, claims} = account
    const names = await serverNames(await this.servers())

    const audience = {
      nc: await this.connect(),
      names,
      timeout: (await this.settings()).timeout.value,
    }

    const before = await lookUp(audience, claims.sub)
    const kept = before !== 'memory'
    if (kept && before && Number(before.claims.iat) > Number(claims.iat)) {
      await this.confirm(
        `Replace a newer version of account ${name}, of ${shownTime(before.claims.iat)}?`,
        flags,
      )
    }

    if (flags.show) this.log(`Account JWT for ${name}\n\n${jwt}\n`)
    this.log(`Updating account ${name} (${claims.sub}) on ${names.length} server(s)\n`)

    const updates = await push(audience, jwt, claims.sub)

    const failed = updates.filter(({ok}) => !ok)
    for (const {server, ok, message} of updates) {
      this.log(ok ? `✓ Update completed on ${server}` : `X Update failed on ${server}: ${message}`)
    }

    this.log(
      `\nSuccess ${updates.length - failed.length} Failed ${failed.length} Expected ${names.length}`,
    )

    if (!kept) {
      this.warn(
        'no server stores accounts: after a restart they only have those in resolver_preload of their configuration',
      )
    }

    const result = {name, public_key: claims.sub, kept, servers: updates}
    if (failed.length === 0) return result

    const exitCode = failed.length < updates.length ? ExitCode.Partial : ExitCode.Failed
    const where = failed.map(({server}) => server).join(', ')
    throw new CliError(`the account was not updated on ${where}`, {exitCode, result})
  }
}
