import {UsageError} from '#core/base/errors.ts'
import type {Algorithm} from '#core/base/key-ids.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, forceOverrideFlag, textFlag} from '#core/flags/flags.ts'
import {readInput, refuseExisting, writeNew} from '#topics/auth/files.ts'
import {algorithmFlag} from '#topics/auth/flags.ts'
import {
  getSeed,
  KEY_KINDS,
  type KeyKind,
  keyFromEntropy,
  newKey,
  vanityKey,
} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'

export default class AuthNkeyGen extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Generate an NKEY'
  static override description =
    'Prints the secret seed, or writes it to a private file. A curve key (x25519) encrypts and decrypts files; the other keys sign.'
  static override examples = examples('user --output user.nk --public', 'account --vanity ME')
  static override args = {
    type: Args.string({
      required: true,
      options: Object.keys(KEY_KINDS),
      description: 'Type of the key',
    }),
  }
  static override flags = {
    public: Flags.boolean({summary: 'Print the public key as well'}),
    alg: algorithmFlag('ed25519'),
    output: textFlag('FILE', 'Write the seed to this file instead of printing it'),
    entropy: textFlag('FILE', 'Create the key from the first 32 bytes of this file'),
    vanity: textFlag(
      'LETTERS',
      'Search for a public key with these letters, starting at its third character (at most 4, which takes minutes)',
    ),
    force: forceOverrideFlag('Replace an existing --output file'),
  }
  static override contradictions = [{vanity: ['entropy', 'alg']}]

  async run() {
    const {args, flags} = await this.parse(AuthNkeyGen)
    this.checkOutputFile(flags.output)
    const {output, force} = flags
    const type = args.type as KeyKind
    if (flags.alg && KEY_KINDS[type] === KEY_KINDS.curve) {
      throw new UsageError('--alg is for keys that sign, not for a curve key')
    }
    if (output !== undefined) refuseExisting(output, force)

    const key = await this.generate(type, flags)
    const seed = getSeed(key)
    const publicKey = getWholeKey(key)
    key.clear()
    if (output !== undefined) writeNew(output, `${seed}\n`, force)

    if (output === undefined) this.log(seed)
    if (flags.public) this.log(publicKey)
    return {type, public_key: publicKey, ...(output === undefined ? {seed} : {file: output})}
  }

  private async generate(
    type: KeyKind,
    {entropy, vanity, alg}: {entropy?: string; vanity?: string; alg?: Algorithm},
  ) {
    if (entropy !== undefined) {
      return keyFromEntropy(type, await readInput(entropy, this.interrupt), alg)
    }
    if (vanity !== undefined) return vanityKey(type, vanity, this.interrupt)
    return newKey(type, alg)
  }
}
