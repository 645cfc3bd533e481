import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readKey} from '#topics/auth/files.ts'
import {kindOfKey} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'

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

  /** `id` is the short name of a post-quantum key, which JWTs and servers use. */
  async run() {
    const {args} = await this.parse(AuthNkeyShow)

    const key = await readKey(args.key, this.interrupt)
    const [id, publicKey] = [key.getPublicKey(), getWholeKey(key)]

    this.log(publicKey)
    return {type: kindOfKey(id), public_key: publicKey, id: id === publicKey ? undefined : id}
  }
}
