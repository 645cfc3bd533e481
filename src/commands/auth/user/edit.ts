import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, textFlag, withGroups} from '#core/flags/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {
  applyUserFlags,
  clearPermissions,
  hasLimitFlags,
  NO_PERMISSIONS,
  userFlags,
  userGroups,
} from '#topics/auth/account/user-limits.ts'
import {changeUser} from '#topics/auth/change/user.ts'
import {writeCredentials} from '#topics/auth/files.ts'
import {tagFlag, withTags} from '#topics/auth/flags.ts'
import {renderUser, storedUser} from '#topics/auth/show/render.ts'
import {listReplacedCredentials} from '#topics/auth/show/replaced.ts'
import {chooseUser, operatorFlag, userArgs} from '#topics/auth/store/select.ts'
import {findUserRole} from '#topics/auth/store/store.ts'

export default class AuthUserEdit extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Edit a user'
  static override description =
    'Settings without a flag are kept. A list of subjects replaces the existing one, with a warning if that allows more; --clear-permissions removes all of them first. --allow replaces everything that is allowed, and keeps what is denied. New permissions need new credentials, which --credential writes. Old credentials keep their permissions until they are revoked.'
  static override aliases = ['auth:user:update']
  static override examples = examples('alice SHOP --pub-allow "orders.>" --credential alice.creds')
  static override args = userArgs
  static override commonFlags = ['allow', 'pub-allow', 'sub-allow', 'pub-deny', 'credential']
  static override flags = withGroups(userGroups, {
    operator: operatorFlag,
    ...userFlags,
    'clear-permissions': clearPermissions,
    tags: tagFlag('Tag to add'),
    'no-tags': tagFlag('Tag to remove'),
    credential: textFlag('FILE', 'Write a credentials file, replacing an existing one'),
  })

  async run() {
    const {args, flags: given} = await this.parse(AuthUserEdit)
    const {flags, reminder} = expandTasks(given, this.flagsWrittenByUser, this.reporter)
    this.checkOutputFile(flags.credential)
    const user = await chooseUser(this.reporter, args, flags.operator)
    const role = findUserRole(user)
    if (role && (hasLimitFlags(flags) || flags['clear-permissions'])) {
      throw new UsageError(
        `the permissions of user ${user.name} come from the role ${role.role}`,
        'create a user without --key, or with another role',
      )
    }

    const replacements = listReplacedCredentials(user, flags.credential)
    for (const replacement of replacements) await this.changes.showReplacement(replacement)

    const changed = await changeUser(
      this.reporter,
      user,
      (nats) => {
        if (flags['clear-permissions']) Object.assign(nats, NO_PERMISSIONS)
        if (!role) applyUserFlags(nats, flags)
        if (flags.tags || flags['no-tags']) {
          Object.assign(nats, withTags(nats.tags, flags.tags, flags['no-tags']))
        }
      },
      {isCleared: flags['clear-permissions']},
    )
    if (flags.credential !== undefined) writeCredentials(flags.credential, changed, {force: true})

    if (!isStdout(flags.credential)) {
      this.log(renderUser(changed))
      this.changes.logOutcomeLast(`User ${changed.name} was updated`)
    }
    if (reminder) this.notice(reminder)
    return storedUser(changed)
  }
}
