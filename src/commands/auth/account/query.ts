import {Args, examples, Flags, forceOverrideFlag, textFlag} from '#core/flags/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {planAccountPull} from '#topics/auth/change/import.ts'
import {writeNew} from '#topics/auth/files.ts'
import {ResolverCommand} from '#topics/auth/resolver/command.ts'
import {query} from '#topics/auth/resolver/resolver.ts'
import {renderAccountClaims} from '#topics/auth/show/render.ts'
import {chooseAccount, chooseOperator} from '#topics/auth/store/select.ts'

export default class AuthAccountQuery extends ResolverCommand {
  readonly impact = 'reads'
  static override summary = 'Show an account as stored on the servers'
  static override description =
    'Needs a user of the system account, and servers with the NATS resolver. --save keeps revocations that only the store has.'
  static override aliases = ['auth:account:pull']
  static override examples = examples(
    'SHOP shop.jwt --context ACME-sys',
    'APP --save --context ACME-sys',
  )
  static override args = {
    account: Args.string({required: true, description: 'Name or public key of the account'}),
    output: Args.string({description: 'File to write its JWT to'}),
  }
  static override flags = {
    operator: textFlag('OPERATOR', 'Operator whose stored account has this name'),
    save: Flags.boolean({summary: 'Save it in the store; asks before replacing another version'}),
    force: forceOverrideFlag('Replace an existing file, or the stored account'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthAccountQuery)
    this.checkOutputFile(args.output)
    const audience = await this.findAudience()
    const {operator} = flags
    // With --save, --operator says where to save the account, which the store may not have yet.
    // Otherwise it says where to look up the public key for the name.
    const nameOrKey =
      operator === undefined || flags.save
        ? args.account
        : (await chooseAccount(this.reporter, args.account, operator)).claims.sub

    const version = await query(audience, nameOrKey)
    const {jwt, claims} = version
    if (args.output !== undefined) writeNew(args.output, jwt, flags.force)

    if (!isStdout(args.output)) this.log(renderAccountClaims(claims.name ?? claims.sub, claims))
    if (flags.save) {
      const plan = planAccountPull(await chooseOperator(this.reporter, operator), version)
      await this.store(plan, flags)
      this.notice(`Saved ${plan.title} in the store`)
    }
    return {...claims, token: jwt}
  }
}
