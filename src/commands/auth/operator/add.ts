import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {createOperator} from '#topics/auth/change/change.ts'
import {algorithmFlag, applyOperatorFlags, operatorFlags} from '#topics/auth/flags.ts'
import {newKey} from '#topics/auth/jwt/nkeys.ts'
import {renderOperator, storedOperator} from '#topics/auth/show/render.ts'

export default class AuthOperatorAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create an operator'
  static override description =
    'An operator signs the accounts that servers trust. Keys and JWTs are stored in the folders of nsc. `nats auth init` creates everything a server needs in one step.'
  static override examples = examples('FIRM --service nats://127.0.0.1:4222 --tags prod')
  static override args = {name: Args.string({description: 'Name of the operator'})}
  static override flags = {
    ...operatorFlags,
    alg: algorithmFlag('ed25519'),
    'signing-key': Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Also create a signing key, so the identity key can stay offline',
    }),
  }

  async run() {
    const {args, flags} = await this.parse(AuthOperatorAdd)
    const name = args.name ?? (await askText('Name of the operator', 'NAME'))
    const keys = flags['signing-key'] ? [newKey('operator', flags.alg)] : []
    const claims = {signing_keys: keys.map((key) => key.getPublicKey())}
    applyOperatorFlags(claims, flags)

    const operator = await createOperator(this.reporter, name, claims, keys, flags.alg)

    this.log(renderOperator(operator))
    this.changes.logOutcomeLast(`Operator ${operator.name} was created`)
    return storedOperator(operator)
  }
}
