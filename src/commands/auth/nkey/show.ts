import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readKey} from '#topics/auth/files.ts'
import {kindOfKey} from '#topics/auth/jwt/nkeys.ts'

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
