import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readInput, readKey, readPublicKey, writeNew} from '#topics/auth/files.ts'
import {sealFlags} from '#topics/auth/flags.ts'
import {fromBase64, unseal} from '#topics/auth/jwt/nkeys.ts'

export default class AuthNkeyUnseal extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Decrypt a sealed file'
  static override aliases = ['auth:nkey:open', 'auth:nkey:decrypt', 'auth:nkey:dec']
  static override examples = examples('report.sealed me.xk you.pub --output report.pdf --force')
  static override args = {
    file: Args.string({required: true, description: 'Sealed file; - for stdin'}),
    key: Args.string({required: true, description: 'File with your curve seed'}),
    sender: Args.string({
      required: true,
      description: 'Public key of the sender, or a file with it',
    }),
  }
  static override flags = sealFlags

  async run() {
    const {args, flags} = await this.parse(AuthNkeyUnseal)
    this.checkOutputFile(flags.output)
    const key = await readKey(args.key)
    const sender = await readPublicKey(args.sender)
    const sealed = await readInput(args.file, this.interrupt)

    const data = unseal(flags.b64 ? fromBase64(sealed) : sealed, key, sender)

    if (flags.output !== undefined) writeNew(flags.output, data, flags.force)
    else this.log(data)
    return {
      sender: sender.getPublicKey(),
      ...(flags.output === undefined
        ? {data: Buffer.from(data).toString('base64')}
        : {file: flags.output}),
    }
  }
}
