import {CliError, UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, durationFlag, examples, forceOverrideFlag} from '#core/flags/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {changeUser, userJwtUntil} from '#topics/auth/change/user.ts'
import {writeCredentials} from '#topics/auth/files.ts'
import {shownTime} from '#topics/auth/show/render.ts'
import {listReplacedCredentials} from '#topics/auth/show/replaced.ts'
import {chooseUser, operatorFlag, userArgs} from '#topics/auth/store/select.ts'
import {isRevoked} from '#topics/auth/store/store.ts'

export default class AuthUserCredential extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Write a credentials file for a user'
  static override description =
    'Clients authenticate with this private file: `nats --creds FILE`, or in a context.'
  static override aliases = ['auth:user:cred', 'auth:user:creds']
  static override examples = examples('visitor.creds alice SHOP --expire 8h')
  static override args = {
    file: Args.string({required: true, description: 'File to write'}),
    ...userArgs,
  }
  static override flags = {
    operator: operatorFlag,
    expire: durationFlag({
      summary: 'How long these credentials are valid (default: as long as the user)',
    }),
    force: forceOverrideFlag('Replace an existing file'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthUserCredential)
    this.checkOutputFile(args.file)
    const {expire} = flags
    if (expire === 0) throw new UsageError('--expire: these credentials would expire at once')

    const chosen = await chooseUser(this.reporter, args, flags.operator)
    const {name, account, claims} = chosen
    if (isRevoked(chosen)) {
      throw new CliError(`the credentials of user ${name} are revoked`, {
        hint: `to restore the user's access: ${shellLine`nats auth user edit ${name} ${account.name} --credential FILE`}`,
      })
    }
    if (expire === undefined && Number(claims.exp || Infinity) * 1000 <= Date.now()) {
      throw new CliError(`user ${name} expired at ${shownTime(claims.exp)}`, {
        hint: 'set another expiry: --expire 8h',
      })
    }

    const replaced = flags.force ? args.file : undefined
    const hasExpiry = expire !== undefined
    const replacements = listReplacedCredentials(chosen, replaced, {hasExpiry})
    for (const replacement of replacements) await this.changes.showReplacement(replacement)

    // The user is signed again if the account no longer has the key that signed it.
    const user = await changeUser(this.reporter, chosen, () => {})
    const until = expire === undefined ? undefined : Math.ceil((Date.now() + expire) / 1000)

    writeCredentials(args.file, user, {
      ...flags,
      jwt: until === undefined ? undefined : userJwtUntil(user, until),
    })

    const valid = until === undefined ? '' : `, valid until ${shownTime(until)}`
    if (!isStdout(args.file)) this.log(`Wrote credential for ${user.name} to ${args.file}${valid}`)
    return {name: user.name, file: args.file, expires: until ?? user.claims.exp}
  }
}
