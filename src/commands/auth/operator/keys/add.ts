import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {changeOperator, newSigningKey} from '#topics/auth/change/change.ts'
import {algorithmFlag} from '#topics/auth/flags.ts'
import {chooseOperator, operatorArg} from '#topics/auth/store/select.ts'

export default class AuthOperatorKeysAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create an operator signing key'
  static override description =
    'Restart the servers with the new operator JWT: until then they reject accounts signed with this key.'
  static override aliases = ['auth:operator:keys:new', 'auth:operator:keys:create']
  static override examples = examples('ACME')
  static override args = {name: operatorArg}
  static override flags = {alg: algorithmFlag('that of the operator')}

  async run() {
    const {args, flags} = await this.parse(AuthOperatorKeysAdd)
    const operator = await chooseOperator(this.reporter, args.name)
    const key = newSigningKey(operator.claims, flags.alg)
    const publicKey = key.getPublicKey()

    await changeOperator(
      operator,
      (nats) => {
        nats.signing_keys = [...(nats.signing_keys ?? []), publicKey]
      },
      [key],
    )

    this.log(publicKey)
    this.notice(
      'running servers do not have this key: restart them with the new operator JWT before you use it',
    )
    return {public_key: publicKey}
  }
}
