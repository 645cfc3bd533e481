import {NotFoundError} from '#core/base/errors.ts'
import {findSimilarWord} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {renderRecord} from '#core/output/layout/record.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {columns} from '#core/output/terminal.ts'
import {errorsFlag, readErrorCodes} from '#topics/errors/table.ts'

export default class ErrorsLookup extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Explain a JetStream error code'
  static override description = 'JetStream errors contain their number: stream not found (10059).'
  static override aliases = ['find', 'get', 'l', 'view', 'show'].map((alias) => `errors:${alias}`)
  static override examples = examples('10059', 'JSStreamNotFoundErr')
  static override args = {
    code: Args.string({required: true, description: 'Number of the error, or its constant in Go'}),
  }
  static override flags = {errors: errorsFlag}

  async run() {
    const {args, flags} = await this.parse(ErrorsLookup)
    const errors = readErrorCodes(flags.errors)
    const wanted = args.code.toLowerCase()
    const error = errors.find(({error_code, constant}) =>
      [`${error_code}`, constant.toLowerCase()].includes(wanted),
    )

    if (!error) {
      const near = findSimilarWord(
        args.code,
        errors.map(({constant}) => constant),
      )
      const hint = near ? `did you mean ${near}?` : 'to list all errors, run `nats errors ls`'
      throw new NotFoundError(`no error matches ${quote(args.code)}`, hint)
    }

    const {error_code: number, code, description, comment, constant, help} = error
    const rows = {
      Description: description,
      Comment: comment || undefined,
      'HTTP Code': code,
      'Go Index Constant': constant,
    }
    this.log(renderRecord(`NATS Error Code: ${number}`, [{rows: Object.entries(rows)}]))
    this.log(
      `\n${wrap(help || 'No further information available', Math.min(columns(), 120)).join('\n')}`,
    )
    return error
  }
}
