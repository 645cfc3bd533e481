import {UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, textFlag} from '#core/flags/flags.ts'
import {hasJetStream} from '#topics/auth/account/limits.ts'
import {changeOperator} from '#topics/auth/change/change.ts'
import {applyOperatorFlags, operatorFlags, tagFlag} from '#topics/auth/flags.ts'
import {untrustedAccounts} from '#topics/auth/resolver/server-config.ts'
import {renderOperator, storedOperator} from '#topics/auth/show/render.ts'
import {chooseOperator, findAccountKey, operatorArg} from '#topics/auth/store/select.ts'
import {listAccounts, listUserSigners, listUsers, type Operator} from '#topics/auth/store/store.ts'

export default class AuthOperatorEdit extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an operator'
  static override description =
    'Settings without a flag are kept; an empty --account-server removes it. --service replaces all URLs, --tags adds tags. Servers read the operator JWT when they start: restart them with the new one.'
  static override aliases = ['auth:operator:update']
  static override examples = examples('ACME --account-server nats://127.0.0.1:4222 --no-tags prod')
  static override args = {name: operatorArg}
  static override flags = {
    ...operatorFlags,
    'no-tags': tagFlag('Tag to remove'),
    'require-signing-keys': Flags.boolean({
      allowNo: true,
      summary: 'Accept only accounts and users that a signing key has signed',
    }),
    'system-account': textFlag('ACCOUNT', 'System account: its name, or its public key'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthOperatorEdit)
    const operator = await chooseOperator(this.reporter, args.name)

    const {'require-signing-keys': isStrict, 'system-account': system} = flags

    const changed = await changeOperator(operator, (nats) => {
      applyOperatorFlags(nats, flags, flags['no-tags'])
      if (isStrict && !nats.signing_keys?.length) {
        const hint = `add one: ${shellLine`nats auth operator keys add ${operator.name}`}`
        throw new UsageError(`operator ${operator.name} has no signing key`, hint)
      }
      if (isStrict !== undefined) nats.strict_signing_key_usage = isStrict || undefined
      if (system !== undefined) nats.system_account = findSystemKey(operator, system)
    })

    this.log(renderOperator(changed))
    this.changes.logOutcomeLast(`Operator ${operator.name} was updated`)
    if (isStrict) for (const problem of describeRejected(changed)) this.inform(problem)
    if (isStrict !== undefined || system !== undefined) {
      this.notice(
        `restart the servers with a new configuration: ${shellLine`nats server generate --operator ${operator.name}`}`,
      )
    }
    return storedOperator(changed)
  }
}

function findSystemKey(operator: Operator, name: string): string {
  const key = findAccountKey(operator, name)
  const account = listAccounts(operator).find(({claims}) => claims.sub === key)
  if (!hasJetStream(account?.claims.nats.limits)) return key

  throw new UsageError(
    `--system-account: ${name} has JetStream, which a system account cannot have`,
    'choose another account',
  )
}

/** A message for each account and user that servers reject if signing keys are required. */
function describeRejected(operator: Operator): string[] {
  const accounts = listAccounts(operator)
  const users = accounts
    .flatMap((account) => listUsers(account))
    .filter(({claims, account}) => !listUserSigners(account).includes(claims.iss))
    .map(
      ({name, account}) =>
        `servers reject user ${name} of ${account.name}; it needs new credentials: ${shellLine`nats auth account edit ${account.name}`}, then ${shellLine`nats auth user credential FILE ${name} ${account.name}`}`,
    )
  return [...untrustedAccounts(accounts), ...users]
}
