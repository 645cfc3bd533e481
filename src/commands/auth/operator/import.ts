import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {addOperator} from '#topics/auth/change/change.ts'
import {readKey, readText, shownFile} from '#topics/auth/files.ts'
import type {OperatorClaims} from '#topics/auth/jwt/claims.ts'
import {readJwt} from '#topics/auth/jwt/jwt.ts'
import {renderOperator, storedOperator} from '#topics/auth/show/render.ts'

export default class AuthOperatorImport extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Import an operator'
  static override description =
    'Without a key, changes that need it are refused later: accounts can be signed by the identity key or a signing key, the operator only by its identity key.'
  static override examples = examples('other.jwt other.nk')
  static override args = {
    token: Args.string({required: true, description: 'File with the JWT of the operator'}),
    key: Args.string({multiple: true, description: 'Files with the seeds of its keys'}),
  }

  async run() {
    const {args} = await this.parse(AuthOperatorImport)
    const file = shownFile(args.token)
    const {jwt, claims} = readJwt<OperatorClaims>(await readText(args.token), file, 'operator')
    const keys = await Promise.all((args.key ?? []).map((name) => readKey(name)))
    const known = [claims.sub, ...(claims.nats.signing_keys ?? [])]
    const foreignKey = keys.find((key) => !known.includes(key.getPublicKey()))
    if (foreignKey) {
      throw new UsageError(`${foreignKey.getPublicKey()} is not a key of this operator`)
    }

    const operator = await addOperator(
      {name: claims.name ?? claims.sub, jwt, accounts: [], keys},
      this.reporter,
    )

    const missing = known.filter((key) => !keys.some((given) => given.getPublicKey() === key))
    if (missing.length > 0) {
      this.notice(`no seed was given for ${missing.join(', ')}: these keys cannot sign here`)
    }
    this.log(renderOperator(operator))
    this.changes.logOutcomeLast(`Operator ${operator.name} was imported`)
    return storedOperator(operator)
  }
}
