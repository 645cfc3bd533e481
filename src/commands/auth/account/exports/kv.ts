import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {exportsOfBucket, withExport} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsKv extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Export a key-value bucket to other accounts'
  static override description =
    'Other accounts can read and write keys, but not change or delete the bucket. They import it with `nats auth account imports kv`. Applications cannot watch or list the keys, because client libraries use push consumers: `nats help accounts` has the export that allows it.'
  static override examples = examples('CONFIG SHOP')
  static override args = {bucket: bucketArg, account: accountArg}

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountExportsKv)
    const exports = exportsOfBucket(args.bucket)

    await changeAccount(this.reporter, account, ({nats}) => {
      for (const exported of exports) nats.exports = withExport(nats.exports, exported)
    })

    this.log(`Exported the bucket ${args.bucket} of account ${account.name}`)
    return exports
  }
}
