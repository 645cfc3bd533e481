import {existsSync} from 'node:fs'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readText, shownFile} from '../files.ts'
import {NOT_VERIFIED} from '../jwt/jwt.ts'
import {decodeJwt} from './decode.ts'

/** `jwt decode`, which is also known as `auth jwt`. */
export abstract class DecodeCommand extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show the claims of a JWT or credentials file'
  static override description =
    'Works offline, and checks the signature. That of a post-quantum key can only be checked if its operator or account is in the store. An expired JWT is listed under "Validation Issues", and the exit code is still 0. Seeds are never shown, nor is the password or token in an authorization request.'
  static override examples = examples('alice.creds', 'alice.creds --json')
  static override args = {
    jwt: Args.string({
      required: true,
      description: 'A JWT, or a file with a JWT or credentials; - for stdin',
    }),
  }

  /**
   * The claims as they were signed. The fields of `nats` depend on its `type`. `signature_checked` is
   * added, as false, only if the store lacks the post-quantum key of the signer.
   */
  async run() {
    const {args} = await this.parse(DecodeCommand)
    const isToken = args.jwt.trimStart().startsWith('eyJ') && !existsSync(args.jwt)
    const text = isToken ? args.jwt : await readText(args.jwt, this.interrupt)

    const {claims, isVerified, render} = decodeJwt(
      text,
      isToken ? 'the argument' : shownFile(args.jwt),
    )
    if (!isVerified) this.warn(NOT_VERIFIED)
    this.log(render)
    return {...claims, signature_checked: isVerified ? undefined : false}
  }
}
