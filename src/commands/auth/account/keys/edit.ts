import {UsageError} from '#core/base/errors.ts'
import {Args, examples, mayBeEmpty, textFlag, withGroups} from '#core/flags/flags.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {
  applyUserFlags,
  checkRoleTags,
  clearPermissions,
  NO_PERMISSIONS,
  userFlags,
  userGroups,
} from '#topics/auth/account/user-limits.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {warnAboutBearer} from '#topics/auth/change/user.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import type {Role} from '#topics/auth/jwt/claims.ts'
import {renderRole} from '#topics/auth/show/render.ts'
import {accountArg, findRole, operatorFlag} from '#topics/auth/store/select.ts'
import {listRoles, listUsers} from '#topics/auth/store/store.ts'

export default class AuthAccountKeysEdit extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Edit a role'
  static override description =
    'Settings without a flag are kept, and a list of subjects replaces the existing one. --allow replaces everything that is allowed, and keeps what is denied. Its users keep their credentials, and get the new permissions after `nats auth account push`.'
  static override aliases = ['auth:account:keys:update']
  static override examples = examples('SHOP service --sub-allow "svc.>" --allow-pub-response')
  static override args = {
    account: accountArg,
    role: Args.string({description: 'Role: its name, or its public key (default: the only one)'}),
  }
  static override commonFlags = ['allow', 'pub-allow', 'sub-allow', 'pub-deny', 'sub-deny']
  static override flags = withGroups(userGroups, {
    operator: operatorFlag,
    description: textFlag('TEXT', 'Description of the role', mayBeEmpty),
    ...userFlags,
    'clear-permissions': clearPermissions,
  })

  async run(): Promise<Role> {
    const {args, flags: given, account} = await this.parseAccount(AuthAccountKeysEdit)
    const {flags, reminder} = expandTasks(given, this.flagsWrittenByUser, this.reporter, {
      isRole: true,
    })
    const {key} = findRole(account, args.role)
    const users = listUsers(account).filter(({claims}) => claims.iss === key)
    // The user has asked for the access that --clear-permissions grants, so it gets no warning.
    const clearedKey = flags['clear-permissions'] ? key : undefined

    const changed = await changeAccount(
      this.reporter,
      account,
      (claims) => {
        // This is the object inside `claims`, so that changes to it are saved.
        const role = listRoles({...account, claims}).find((one) => one.key === key)
        if (!role) {
          throw new UsageError(
            `the key ${key} is not a role, so permissions must be set on each user`,
          )
        }

        if (flags.description !== undefined) role.description = flags.description || undefined
        if (flags['clear-permissions']) Object.assign(role.template, NO_PERMISSIONS)
        const isRole = true
        applyUserFlags(role.template, flags, isRole)
        for (const user of users) checkRoleTags(role, user.claims.nats.tags, claims.nats.tags)
      },
      [],
      clearedKey,
    )

    const role = listRoles(changed).find((one) => one.key === key)!
    if (flags.bearer && account.claims.nats.limits?.disallow_bearer) {
      warnAboutBearer(account, this.reporter)
    }
    this.log(renderRole(role, changed))
    this.changes.logOutcomeLast(`Role ${role.role} of account ${account.name} was updated`)
    if (reminder) this.notice(reminder)
    return role
  }
}
