import {CliError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readInput, readPublicKey, readText} from '#topics/auth/files.ts'
import {verifies} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'

export default class AuthNkeyVerify extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Verify a signature'
  static override description = 'The exit code is 1 if the signature is not valid.'
  static override examples = examples('report.pdf report.sig my.nk')
  static override args = {
    file: Args.string({required: true, description: 'File that was signed; - for stdin'}),
    signature: Args.string({required: true, description: 'File with the signature'}),
    key: Args.string({
      required: true,
      description: 'Public key of the signer, or a file with it or its seed',
    }),
  }

  async run() {
    const {args} = await this.parse(AuthNkeyVerify)
    const key = await readPublicKey(args.key)
    const signature = await readText(args.signature)

    const valid = verifies(key, await readInput(args.file, this.interrupt), signature)

    const result = {public_key: getWholeKey(key), valid}
    if (!valid) throw new CliError('the signature does not match this file and key', {result})
    this.log('Verified OK')
    return result
  }
}
