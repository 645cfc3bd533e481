import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, repeatable} from '#core/flags/flags.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {TASK_HELP} from '#topics/auth/account/tasks.ts'
import {applyUserFlags, userFlags} from '#topics/auth/account/user-limits.ts'
import type {Permissions} from '#topics/auth/jwt/claims.ts'

export default class AuthPermissions extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Print the permissions that an application needs'
  static override description =
    `Needs no server, and prints a block for a user in the configuration of a server. The tasks of --allow are:

${TASK_HELP}

All tasks but subscribe and serve need --inbox-prefix, and the application must set the same prefix. With _INBOX it needs no setting, but users can read the replies of each other. If the application names a domain, add --js-domain.

Tasks prevent mistakes. Only separate accounts stop a hostile user: \`nats help permissions\` lists what subjects cannot prevent.`
  static override examples = examples(
    '--allow consume:ORDERS/PACKER --inbox-prefix _INBOX_packer',
    '--allow serve:stock.get --allow read-kv:STOCK --inbox-prefix _INBOX_stock',
  )
  static override flags = {
    allow: repeatable('TASK', 'What the application does, such as read-kv:CONFIG'),
    'pub-allow': userFlags['pub-allow'],
    'sub-allow': userFlags['sub-allow'],
  }

  /** The fields are those of `permissions` in the configuration of a server. */
  async run() {
    const {flags: given} = await this.parse(AuthPermissions)
    if (!given.allow) {
      throw new UsageError(
        '--allow is missing',
        'for the tasks, see `nats auth permissions --help`',
      )
    }
    const {flags, reminder} = expandTasks(given, this.flagsWrittenByUser, this.reporter)

    const permissions: Permissions = {}
    applyUserFlags(permissions, flags)
    const {pub, sub, resp} = permissions
    const result = {
      publish: {allow: pub!.allow!},
      subscribe: {allow: sub!.allow!},
      ...(resp && {allow_responses: true}),
    }

    if (reminder) this.log(`# ${reminder}`)
    // Servers read JSON too. They would take `$JS` without quotes for a variable.
    this.log(`permissions: ${JSON.stringify(result, undefined, 2)}`)
    return result
  }
}
