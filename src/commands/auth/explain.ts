import {existsSync} from 'node:fs'
import {CliError, describeError, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {contextNames} from '#core/connection/context-store/store.ts'
import {openSecret} from '#core/connection/login/secrets.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readText, shownFile} from '#topics/auth/files.ts'
import {NOT_VERIFIED} from '#topics/auth/jwt/jwt.ts'
import {explainClaims} from '#topics/auth/show/explain.ts'
import {readOutsideJwt} from '#topics/auth/store/store.ts'

export default class AuthExplain extends NatsCommand {
  readonly impact = 'reads'
  protected override readonly explainsSettings = true
  static override summary = 'Explain a JWT or credentials file'
  static override description = 'Works offline. Seeds are never shown.'
  static override examples = examples('alice.creds', 'ACME --json')
  static override args = {
    target: Args.string({
      description:
        'File with a JWT, or a context that logs in with one; - for stdin (default: the credentials in use)',
    }),
  }

  async run() {
    const {args} = await this.parse(AuthExplain)
    const {where, text} = await this.find(args.target)

    const read = readOutsideJwt(text, where)
    if (!read.isVerified) this.warn(NOT_VERIFIED)
    const explained = explainClaims(read, this.reporter)

    this.log(explained.text)
    return explained.result
  }

  private async find(target?: string): Promise<{where: string; text: string}> {
    if (target === '-' || (target !== undefined && existsSync(target))) {
      return {where: shownFile(target), text: await readText(target, this.interrupt)}
    }

    if (target !== undefined) this.useContext(target)
    const settings = await this.settings().catch((error) => {
      throw target === undefined ? error : explainMissingFile(target, error)
    })

    const name = (['creds', 'nsc'] as const).find((name) => settings[name]) ?? 'jwt'
    const setting = settings[name]
    if (!setting) {
      throw new UsageError('the connection does not use a JWT', 'give a file with a JWT')
    }

    const isItself = name === 'jwt' && setting.value.startsWith('eyJ')
    return {
      where: 'the credentials in use',
      text: isItself ? setting.value : (await openSecret(setting, name))(),
    }
  }
}

/**
 * A name that is no file is tried as a context. If it was meant as a file, an error about a context
 * would mislead.
 */
function explainMissingFile(target: string, cause: unknown): unknown {
  const isFileName = /[/\\]|\.(creds|jwt)$/.test(target)
  if (!isFileName || contextNames().includes(target)) return cause

  const {exitCode} = describeError(cause)
  return new CliError(`${shownFile(target)}: there is no such file`, {exitCode, cause})
}
