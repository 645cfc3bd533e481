import {readKey} from '../../../lib/auth/files.ts'
import {kindOfKey} from '../../../lib/auth/nkeys.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {Args, examples} from '../../../lib/flags/flags.ts'

export default class AuthNkeyShow extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show the public key of an NKEY'
  static override examples = examples('my.nk')
  static override args = {
    key: Args.string({
      required: true,
      description: 'File with the seed, or with credentials; - for stdin',
    }),
  }

  async run() {
    const {args} = await this.parse(AuthNkeyShow)

    const publicKey = (await readKey(args.key, this.interrupt)).getPublicKey()

    this.log(publicKey)
    return {type: kindOfKey(publicKey), public_key: publicKey}
  }
}
