import {toId} from '#core/base/key-ids.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, textFlag, withDefaultsInHelp, withGroups} from '#core/flags/flags.ts'
import {askText, askYes, describeDefaults} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {
  accountContradictions,
  accountFlags,
  accountGroups,
  applyAccountFlags,
  UNLIMITED,
} from '#topics/auth/account/limits.ts'
import {createAccount} from '#topics/auth/change/change.ts'
import {algorithmFlag} from '#topics/auth/flags.ts'
import {renderAccount, storedAccount} from '#topics/auth/show/render.ts'
import {chooseOperator, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create an account'
  static override description =
    'Users of an account see only messages of their account. Push the account to servers with the NATS resolver: `nats auth account push`.'
  static override aliases = ['auth:account:create', 'auth:account:new']
  static override examples = examples(
    'SALES --jetstream --defaults',
    'TRIAL --connections 10 --payload 64KB --expiry 30d --defaults',
  )
  static override args = {account: Args.string({description: 'Name of the account'})}
  static override commonFlags = ['jetstream', 'js-disk', 'js-memory', 'connections', 'defaults']
  static override flags = withGroups(accountGroups, {
    operator: operatorFlag,
    key: textFlag(
      'KEY',
      'Public key of the operator to sign with (default: the first one with a stored seed)',
    ),
    alg: algorithmFlag('that of its signer'),
    ...withDefaultsInHelp(accountFlags, {
      connections: '-1',
      subscriptions: '-1',
      payload: '-1',
      leafnodes: '-1',
      imports: '-1',
      exports: '-1',
    }),
    defaults: Flags.boolean({
      summary: 'Do not prompt; unset limits are unlimited, and JetStream is off',
    }),
  })
  static override contradictions = accountContradictions

  async run() {
    const {args, flags} = await this.parse(AuthAccountAdd)
    const operator = await chooseOperator(this.reporter, flags.operator)
    const name = args.account ?? (await askText('Name of the account', 'ACCOUNT'))
    const isGiven =
      flags.defaults ||
      flags.jetstream !== undefined ||
      flags['js-tier'] !== undefined ||
      flags['js-disk'] !== undefined ||
      flags['js-memory'] !== undefined
    const asks = !isGiven && canAsk()
    const jetstream = asks ? await askYes('Allow JetStream?', '--defaults') : flags.jetstream
    const claims = {iss: '', sub: '', nats: {type: 'account' as const, limits: UNLIMITED}}
    applyAccountFlags(claims, {...flags, jetstream})

    const account = await createAccount(
      operator,
      name,
      claims,
      flags.key && toId(flags.key),
      flags.alg,
    )

    if (!isGiven && !asks) this.inform(describeDefaults('JetStream is off without --jetstream'))
    this.log(renderAccount(account))
    this.changes.logOutcomeLast(`Account ${account.name} was created`)
    return storedAccount(account)
  }
}
