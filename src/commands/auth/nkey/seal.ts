import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readInput, readKey, readPublicKey, writeNew} from '#topics/auth/files.ts'
import {sealFlags} from '#topics/auth/flags.ts'
import {seal} from '#topics/auth/jwt/nkeys.ts'

export default class AuthNkeySeal extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Encrypt a file for the owner of a curve key'
  static override aliases = ['auth:nkey:encrypt', 'auth:nkey:enc']
  static override examples = examples('report.pdf me.xk you.pub --output for-you.sealed')
  static override args = {
    file: Args.string({required: true, description: 'File to encrypt; - for stdin'}),
    key: Args.string({required: true, description: 'File with your curve seed'}),
    recipient: Args.string({
      required: true,
      description: 'Public key of the recipient, or a file with it',
    }),
  }
  static override flags = sealFlags

  async run() {
    const {args, flags} = await this.parse(AuthNkeySeal)
    this.checkOutputFile(flags.output)
    const key = await readKey(args.key)
    const recipient = await readPublicKey(args.recipient)

    const sealed = Buffer.from(seal(await readInput(args.file, this.interrupt), key, recipient))

    const data = flags.b64 ? `${sealed.toString('base64')}\n` : sealed
    if (flags.output !== undefined) writeNew(flags.output, data, flags.force)
    else this.log(typeof data === 'string' ? data.trimEnd() : data)
    return {
      recipient: recipient.getPublicKey(),
      ...(flags.output === undefined ? {sealed: sealed.toString('base64')} : {file: flags.output}),
    }
  }
}
