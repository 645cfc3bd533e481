import type {KeyPair} from '@nats-io/nkeys'
import {CliError, UsageError} from '#core/base/errors.ts'
import {Args, examples, forceOverrideFlag} from '#core/flags/flags.ts'
import {planAccountImport, planUserImport} from '#topics/auth/change/import.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {readKey, readText, shownFile} from '#topics/auth/files.ts'
import {type AccountClaims, type Claims, getIdentityKey} from '#topics/auth/jwt/claims.ts'
import {NOT_VERIFIED} from '#topics/auth/jwt/jwt.ts'
import {extractKey, hasSeed, requireSeed} from '#topics/auth/jwt/nkeys.ts'
import {chooseOperator, operatorFlag} from '#topics/auth/store/select.ts'
import {hasKey, readOutsideJwt} from '#topics/auth/store/store.ts'

export default class AuthImport extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Import an account or a user'
  static override description =
    'Saves an account JWT, a user JWT or a credentials file in the store. Asks before replacing another version. For an operator, use `nats auth operator import`.'
  static override examples = examples('alice.creds')
  static override args = {
    file: Args.string({required: true, description: 'File with the JWT or the credentials'}),
    key: Args.string({multiple: true, description: 'Files with the seeds of its keys'}),
  }
  static override flags = {
    operator: operatorFlag,
    force: forceOverrideFlag('Replace another version'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthImport)
    const where = shownFile(args.file)
    const text = await readText(args.file)
    const imported = readOutsideJwt<AccountClaims>(text, where)
    const {sub, name, nats} = imported.claims
    const identity = getIdentityKey(imported.claims)
    if (nats.type !== 'account' && nats.type !== 'user') {
      const hint = 'for an operator, use nats auth operator import'
      throw new UsageError(`${where} does not contain an account or a user`, hint)
    }
    if (!imported.isVerified) {
      const signer = nats.type === 'user' ? 'account' : 'operator'
      const hint = `import the version of its ${signer} that has the key ${imported.claims.iss} first`
      throw new CliError(`${where}: ${NOT_VERIFIED}`, {hint})
    }

    const keys = await Promise.all((args.key ?? []).map((file) => readKey(file)))
    if (hasSeed(text)) keys.push(extractKey(text, where))
    checkKeys(imported.claims, keys)

    const operator = await chooseOperator(this.reporter, flags.operator)
    const plan = (nats.type === 'user' ? planUserImport : planAccountImport)(operator, imported)
    await this.store(plan, flags, keys)

    this.log(`Imported ${plan.title}${hasKey(identity) ? '' : ', without its seed'}`)
    return {type: nats.type, name, public_key: sub, seed_in_store: hasKey(identity)}
  }
}

function checkKeys({sub, nats}: Claims<AccountClaims>, keys: KeyPair[]): void {
  const signing = (nats.signing_keys ?? []).map((key) => (typeof key === 'string' ? key : key.key))
  const known = [sub, nats.public_key, ...signing, nats.authorization?.xkey]
  for (const key of keys) {
    requireSeed(key, 'be imported')
    if (!known.includes(key.getPublicKey())) {
      throw new UsageError(`${key.getPublicKey()} is not a key of this ${nats.type}`)
    }
  }
}
