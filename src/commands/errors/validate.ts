import {CliError, MissingArgument, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {inputName, readInputText} from '#core/message/stdin.ts'
import {counted} from '#core/output/human.ts'
import {entryFaults, errorsFlag, parseErrorCodes} from '#topics/errors/table.ts'

export default class ErrorsValidate extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Validate an error definition file'
  static override description = 'The exit code is 1 if the file has errors.'
  static override examples = examples('errors.json')
  static override args = {file: Args.string({description: 'Error definition file; - for stdin'})}
  static override flags = {errors: errorsFlag}

  async run() {
    const {args, flags} = await this.parse(ErrorsValidate)
    const file = args.file ?? flags.errors
    if (file === undefined) {
      throw new MissingArgument('no file given', 'name it: nats errors validate errors.json')
    }
    if (args.file !== undefined && flags.errors !== undefined) {
      throw new UsageError('the file is given twice, as FILE and with --errors')
    }

    const errors = parseErrorCodes(
      inputName(file),
      await readInputText(file, {signal: this.interrupt}),
    )
    const faults = entryFaults(errors).flatMap((found, i) => {
      const {error_code: number, constant} = errors[i]!
      return found.length > 0
        ? [`${number || constant || `entry ${i + 1}`} failed: ${found.join(', ')}`]
        : []
    })
    const result = {file, errors: errors.length, faults}

    if (faults.length > 0) this.log(faults.join('\n'))
    if (faults.length > 0) throw new CliError(`${file} is invalid`, {result})
    this.log(`Validated ${counted(errors.length, 'error')}`)
    return result
  }
}
