import {UsageError} from '#core/base/errors.ts'
import {
  Args,
  examples,
  Flags,
  forceOverrideFlag,
  textFlag,
  withDefaultsInHelp,
  withGroups,
} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {isStdout} from '#core/os/files.ts'
import {askText, checkWith} from '#core/output/prompt/ask.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {
  applyUserFlags,
  hasLimitFlags,
  NO_LIMITS,
  userFlags,
  userGroups,
} from '#topics/auth/account/user-limits.ts'
import {createUser} from '#topics/auth/change/user.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {refuseExisting, writeCredentials} from '#topics/auth/files.ts'
import {algorithmFlag, tagFlag, withTags} from '#topics/auth/flags.ts'
import {renderUser, storedUser} from '#topics/auth/show/render.ts'
import {compareCredentials} from '#topics/auth/show/replaced.ts'
import {accountArg, findRole, operatorFlag} from '#topics/auth/store/select.ts'

/** The default of the Go client. */
const DEFAULT_MAX_PAYLOAD = 2 ** 20

export default class AuthUserAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Create a user'
  static override description =
    'In a terminal it prompts for the permitted subjects unless flags set them; --defaults allows everything. With --key the user has exactly the permissions of a role.'
  static override aliases = ['auth:user:create', 'auth:user:new']
  static override examples = examples(
    'bob SHOP --credential bob.creds --defaults',
    'packer SHOP --allow consume:ORDERS/PACKER --inbox-prefix _INBOX_packer',
    'stock SHOP --allow serve:stock.get',
    'eve SHOP --pub-allow "orders.>" --sub-allow "_INBOX.>" --connection ws',
  )
  static override args = {
    name: Args.string({required: true, description: 'Name of the user'}),
    account: accountArg,
  }
  static override commonFlags = ['allow', 'pub-allow', 'sub-allow', 'credential', 'key', 'defaults']
  static override flags = withGroups(userGroups, {
    operator: operatorFlag,
    key: textFlag('ROLE', 'Role of the user: its name, or its public key'),
    ...withDefaultsInHelp(userFlags, {payload: '1MB', data: '-1', subscriptions: '-1'}),
    alg: algorithmFlag('that of its signer'),
    tags: tagFlag('Tag of the user'),
    credential: textFlag('FILE', 'Write a credentials file'),
    force: forceOverrideFlag('Replace the --credential file'),
    defaults: Flags.boolean({
      summary: 'Do not prompt; everything not restricted by a flag is allowed',
    }),
  })

  async run() {
    const {args, flags: given, account} = await this.parseAccount(AuthUserAdd)
    const {flags, reminder} = expandTasks(given, this.flagsWrittenByUser, this.reporter)
    this.checkOutputFile(flags.credential)
    // A signing key with a template is a role, which sets all limits of its users.
    const signingKey = flags.key === undefined ? undefined : findRole(account, flags.key)
    if (signingKey?.template && hasLimitFlags(flags)) {
      throw new UsageError(
        `the role ${signingKey.role} sets the permissions, so no other permission flag is allowed`,
        'leave out --key, or the other flags',
      )
    }
    if (flags.credential !== undefined) refuseExisting(flags.credential, flags.force)
    const promptedFlags =
      signingKey || flags.defaults || hasLimitFlags(flags) ? {} : await askSubjects()
    const limits = signingKey?.template ? {} : {...NO_LIMITS, payload: DEFAULT_MAX_PAYLOAD}
    if (!signingKey?.template) applyUserFlags(limits, {...flags, ...promptedFlags})

    const user = await createUser(
      this.reporter,
      account,
      args.name,
      {...limits, ...withTags([], flags.tags)},
      signingKey?.key,
      flags.alg,
    )
    if (flags.credential !== undefined) {
      await this.changes.showReplacement(compareCredentials(flags.credential, user))
      writeCredentials(flags.credential, user, flags)
    }

    if (!isStdout(flags.credential)) {
      this.log(renderUser(user))
      this.changes.logOutcomeLast(`User ${user.name} was created`)
    }
    if (reminder) this.notice(reminder)
    return storedUser(user)
  }
}

/** @throws UsageError without a terminal, because access to all subjects is not a safe default */
async function askSubjects() {
  const split = (answer: string) => answer.split(/\s+/).filter(Boolean)
  const check = checkWith((answer) =>
    split(answer).map((subject) => checkSubject(subject, 'subject', {wildcards: true})),
  )
  const ask = async (what: string) =>
    split(
      await askText(
        `Subjects to ${what}, separated by spaces (empty: all)`,
        '--defaults',
        '',
        check,
      ),
    )
  return {'pub-allow': await ask('publish to'), 'sub-allow': await ask('subscribe to')}
}
