import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import type {Algorithm} from '#core/base/key-ids.ts'
import {Args, examples, Flags, textOrNoneFlag, withGroups} from '#core/flags/flags.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {
  applyUserFlags,
  hasLimitFlags,
  NO_LIMITS,
  userFlags,
  userGroups,
} from '#topics/auth/account/user-limits.ts'
import {changeAccount, newSigningKey} from '#topics/auth/change/change.ts'
import {warnAboutBearer} from '#topics/auth/change/user.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {algorithmFlag} from '#topics/auth/flags.ts'
import type {Role} from '#topics/auth/jwt/claims.ts'
import {renderRole} from '#topics/auth/show/render.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'
import {type Account, listRoles} from '#topics/auth/store/store.ts'

export default class AuthAccountKeysAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Create a role (scoped signing key), or a plain signing key'
  static override description =
    'Create users with it: `nats auth user add NAME ACCOUNT --key ROLE`. Everything not restricted by a flag is allowed.'
  static override aliases = ['auth:account:keys:new', 'auth:account:keys:a', 'auth:account:keys:n']
  static override examples = examples(
    'SHOP reader --sub-allow "orders.>" --pub-deny ">" --description "Sees orders"',
    'SHOP --plain',
  )
  static override args = {account: accountArg, role: Args.string({description: 'Name of the role'})}
  static override commonFlags = ['allow', 'pub-allow', 'sub-allow', 'pub-deny', 'description']
  static override flags = withGroups(userGroups, {
    operator: operatorFlag,
    description: textOrNoneFlag('TEXT', 'Description of the role'),
    plain: Flags.boolean({
      summary: 'Create a signing key without a role, whose users have their own permissions',
    }),
    unscoped: Flags.boolean({
      summary: 'Like --plain, but print a status line as the Go client does',
    }),
    alg: algorithmFlag('that of the account'),
    ...userFlags,
  })

  async run(): Promise<Role | {key: string}> {
    const {args, flags: given, account} = await this.parseAccount(AuthAccountKeysAdd)
    const {flags, reminder} = expandTasks(given, this.flagsWrittenByUser, this.reporter, {
      isRole: true,
    })
    if (flags.plain || flags.unscoped) {
      if (args.role !== undefined || hasLimitFlags(flags)) {
        const flag = flags.plain ? '--plain' : '--unscoped'
        throw new UsageError(`${flag}: a key without a role cannot have a name or permissions`)
      }
      const key = await this.addPlainKey(account, flags.alg)
      this.log(flags.plain ? key : `Added signing key: ${key}`)
      return {key}
    }

    const name = args.role ?? (await askText('Name of the role', 'ROLE'))
    if (listRoles(account).some(({role}) => role === name)) {
      throw new CliError(`account ${account.name} already has a role ${name}`, {
        exitCode: ExitCode.Conflict,
      })
    }

    const key = newSigningKey(account.claims, flags.alg)
    const role: Role = {
      kind: 'user_scope',
      key: key.getPublicKey(),
      role: name,
      template: {...NO_LIMITS},
      ...(flags.description === undefined ? {} : {description: flags.description}),
    }
    applyUserFlags(role.template, flags, /* isRole */ true)

    await changeAccount(
      this.reporter,
      account,
      ({nats}) => {
        nats.signing_keys = [...(nats.signing_keys ?? []), role]
      },
      [key],
    )

    if (flags.bearer && account.claims.nats.limits?.disallow_bearer) {
      warnAboutBearer(account, this.reporter)
    }
    this.log(renderRole(role, account))
    this.changes.logOutcomeLast(`Role ${role.role} was added to account ${account.name}`)
    if (reminder) this.notice(reminder)
    return role
  }

  private async addPlainKey(account: Account, algorithm?: Algorithm): Promise<string> {
    const key = newSigningKey(account.claims, algorithm)
    await changeAccount(
      this.reporter,
      account,
      ({nats}) => {
        nats.signing_keys = [...(nats.signing_keys ?? []), key.getPublicKey()]
      },
      [key],
    )
    return key.getPublicKey()
  }
}
