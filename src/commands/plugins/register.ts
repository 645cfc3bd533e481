import {existsSync} from 'node:fs'
import {CliError, ExitCode, NotFoundError, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, textOrNoneFlag} from '#core/flags/flags.ts'
import {writePrivateFile} from '#core/os/files.ts'
import {findProgram, pluginNameFault, registrationFile} from '#topics/plugins/find.ts'

export default class PluginsRegister extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Register a program as a plugin'
  static override description =
    `A program called nats-NAME in PATH is available as \`nats NAME\` without registration.

Arguments are passed through unchanged, and nats returns the program's exit code. The connection settings are in its environment: NATS_URL, NATS_USER, NATS_PASSWORD, NATS_TOKEN, NATS_CREDS and the other variables of \`nats help flags\`.`
  static override examples = examples(
    'hello ./hello.sh --summary "Say hello to everybody"',
    'hello ./hello.sh --force && nats hello world',
  )
  static override args = {
    name: Args.string({required: true, description: 'Name of the command'}),
    command: Args.string({
      required: true,
      description: 'Program to run: a file, or the name of one in PATH',
    }),
  }
  static override flags = {
    summary: textOrNoneFlag('TEXT', 'Summary for nats --help'),
    force: Flags.boolean({summary: 'Replace a plugin of the same name'}),
  }

  async run() {
    const {args, flags} = await this.parse(PluginsRegister)
    const {name} = args
    const fault = pluginNameFault(name, this.program?.commands)
    if (fault) throw new UsageError(fault)
    const command = findProgram(args.command)
    if (command === undefined) {
      throw new NotFoundError(`${quote(args.command)} is not an executable program`)
    }
    const exists = existsSync(registrationFile(name))
    if (exists && !flags.force) {
      throw new CliError(`the plugin ${name} exists`, {
        exitCode: ExitCode.Conflict,
        hint: '--force replaces it',
      })
    }

    writePrivateFile(
      registrationFile(name),
      `${JSON.stringify({command, summary: flags.summary}, null, 2)}\n`,
    )

    this.log(`Plugin ${name} using command ${command} was ${exists ? 'updated' : 'added'}`)
    return {name, command, summary: flags.summary ?? ''}
  }
}
