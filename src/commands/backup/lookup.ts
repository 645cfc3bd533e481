import {CliError, ExitCode} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {shortList} from '#core/output/human.ts'
import {readKeyFile} from '#topics/backup/edit/key-file.ts'
import {revealValue} from '#topics/backup/edit/tokens.ts'

export default class BackupLookup extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show the originals of names in an obfuscated backup'
  static override description =
    'Prints a line for each value. Subjects are translated token by token. A token that is not in the key file is printed unchanged, and the exit code is 3.'
  static override examples = examples('support-backup.keys.json 5v0ms1hd8tq2c7ke.9b3lr6ga0uf4jn1p')
  static override args = {
    keyfile: Args.string({description: 'Key file of `backup edit --obfuscate`', required: true}),
    values: Args.string({
      description: 'Obfuscated names, subjects or header values',
      required: true,
      multiple: true,
    }),
  }

  /** `unknown` lists the tokens that are not in the key file. */
  async run() {
    const {args} = await this.parse(BackupLookup)
    const keys = readKeyFile(args.keyfile)

    const result = args.values.map((value) => ({value, ...revealValue(value, keys)}))
    for (const {original} of result) this.log(original)

    const unknown = [...new Set(result.flatMap(({unknown}) => unknown))].map(quote)
    if (unknown.length === 0) return result
    throw new CliError(`not in ${args.keyfile}: ${shortList(unknown).join(', ')}`, {
      exitCode: ExitCode.NotFound,
      hint: 'use the key file that was written with the backup',
      result,
    })
  }
}
