import {quoteForShell} from '#core/base/text.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {importsOfBucket} from '#topics/auth/change/exports.ts'
import {completeImport, findSourceAccount, withImport} from '#topics/auth/change/imports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountImportsKv extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Import a key-value bucket from another account'
  static override description =
    'Users access the bucket with the prefix: `nats kv get BUCKET KEY --js-api-prefix PREFIX`. The other account exports it with `nats auth account exports kv`.'
  static override examples = examples('SETTINGS shop SHOP BUYER')
  static override args = {
    bucket: bucketArg,
    prefix: Args.string({
      required: true,
      description: 'JetStream API prefix for the bucket in this account',
    }),
    source: Args.string({
      required: true,
      description: 'Exporting account: its name, or its public key',
    }),
    account: accountArg,
  }

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountImportsKv)
    const {bucket, prefix} = args
    const {key, source} = findSourceAccount(account, args.source)
    const imports = importsOfBucket(bucket, prefix, key).map((wanted) =>
      completeImport(account, wanted, source),
    )

    await changeAccount(this.reporter, account, ({nats}) => {
      for (const imported of imports) nats.imports = withImport(nats.imports, imported)
    })

    this.log(`Imported the bucket ${bucket}: find it with --js-api-prefix ${quoteForShell(prefix)}`)
    return imports
  }
}
