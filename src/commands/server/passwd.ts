import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Flags, numberFlag, withDefaultsInHelp, withVariable} from '#core/flags/flags.ts'
import {askSecret} from '#core/output/prompt/ask.ts'
import {
  findPasswordProblem,
  generatePassword,
  hashPassword,
  readPassword,
} from '#topics/server/password.ts'

const DEFAULT_COST = 11
const cost = numberFlag('COST', 'a bcrypt cost; give a number from 4 to 31', (text) =>
  /^\d+$/.test(text) && Number(text) >= 4 && Number(text) <= 31 ? Number(text) : undefined,
)

export default class ServerPasswd extends NatsCommand {
  static override aliases = ['server:mkpasswd', 'server:pass', 'server:password']

  readonly impact = 'reads'
  static override summary = 'Hash a password for a server configuration'
  static override description =
    'Prints a bcrypt hash, which replaces the password of a user in the configuration file. Without --pass and PASSWORD it ' +
    'prompts for the password.'
  static override examples = [
    'nats server passwd --generate',
    'echo "correct horse battery" | nats server passwd --pass -',
  ]
  static override flags = withDefaultsInHelp(
    {
      pass: withVariable(
        'PASSWORD',
        Flags.string({
          char: 'p',
          helpValue: 'PASSWORD',
          summary: 'Password, 10 characters to 72 bytes, or - to read it from stdin',
        }),
      ),
      cost: cost({
        char: 'c',
        summary: 'Bcrypt cost, 4 to 31: each step doubles the time for a login',
      }),
      generate: Flags.boolean({char: 'g', summary: 'Generate and print a password'}),
    },
    {cost: String(DEFAULT_COST)},
  )
  static override contradictions = [{generate: ['pass']}]

  async run() {
    const {flags} = await this.parse(ServerPasswd)
    const password = flags.generate ? generatePassword() : await givenPassword(flags.pass)
    const problem = findPasswordProblem(password)
    if (problem) throw new UsageError(problem)

    const hash = await hashPassword(password, flags.cost ?? DEFAULT_COST)
    if (!flags.generate) {
      this.log(hash)
      return {hash}
    }
    this.log(`Generated password: ${password}\n       bcrypt hash: ${hash}`)
    return {password, hash}
  }
}

async function givenPassword(flag?: string): Promise<string> {
  if (flag === '-') return readPassword()
  return flag ?? (process.env.PASSWORD || askSecret('Password', '--pass', findPasswordProblem))
}
