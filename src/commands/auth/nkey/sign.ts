import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readInput, readKey} from '#topics/auth/files.ts'
import {signWith} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'

export default class AuthNkeySign extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Sign a file'
  static override description = 'Prints the signature in base64url without padding.'
  static override examples = examples('report.pdf my.nk')
  static override args = {
    file: Args.string({required: true, description: 'File to sign; - for stdin'}),
    key: Args.string({required: true, description: 'File with the seed'}),
  }

  async run() {
    const {args} = await this.parse(AuthNkeySign)
    const key = await readKey(args.key)

    const signature = signWith(key, await readInput(args.file, this.interrupt))

    this.log(signature)
    return {public_key: getWholeKey(key), signature}
  }
}
