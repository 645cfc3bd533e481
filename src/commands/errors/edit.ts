import {existsSync} from 'node:fs'
import {LineCounter, stringify} from 'yaml'
import {CliError} from '#core/base/errors.ts'
import {maxOfList} from '#core/base/integers.ts'
import {isObject, toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {parseYaml} from '#core/documents/yaml.ts'
import {Args, countArg, examples} from '#core/flags/flags.ts'
import {writeReport} from '#core/os/output-file.ts'
import {editText} from '#core/output/programs.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {
  type ErrorCode,
  entryFaults,
  errorsFlag,
  NO_ERROR,
  readErrorCodes,
} from '#topics/errors/table.ts'

export default class ErrorsEdit extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an error definition in your editor'
  static override description =
    'Uses the editor in VISUAL or EDITOR. The file has the format of errors.json of the server, and is created if it does not exist. Without a number a new error is added. Invalid text is not saved, but can be edited again.'
  static override aliases = ['errors:vi', 'errors:add', 'errors:new']
  static override examples = examples('errors.json', 'errors.json 10059')
  static override args = {
    file: Args.string({required: true, description: 'Error definition file'}),
    code: countArg({description: 'Number of the error'}),
  }
  static override flags = {
    errors: {
      ...errorsFlag,
      summary: 'Table to copy an error from if FILE does not have it (default: built in)',
    },
  }

  async run() {
    const {args, flags} = await this.parse(ErrorsEdit)
    const exists = existsSync(args.file)
    const errors = exists ? readErrorCodes(args.file) : []
    const numbers = errors.map(({error_code}) => error_code)
    // Error numbers start at 10000.
    const number = args.code ?? maxOfList(numbers, 9999) + 1
    const foundAt = errors.findIndex(({error_code}) => error_code === number)
    const index = foundAt < 0 ? errors.length : foundAt
    const definition =
      errors[index] ?? readErrorCodes(flags.errors).find(({error_code}) => error_code === number)
    const text = errorToYaml(definition ?? {...NO_ERROR, code: 400, error_code: number})

    const saved = await editText(
      {file: `${number}.yaml`, text, what: args.file},
      (edited) => errorFromYaml(edited, errors.toSpliced(index, 1)),
      async (error) => {
        writeReport(args.file, `${toJson(errors.toSpliced(index, 1, error), 2)}\n`, 0o644)
        return error
      },
    )

    this.log(`Saved error ${saved.error_code} in ${args.file}`)
    return saved
  }
}

const COMMENTS: {[field: string]: string} = {
  constant: 'Name in Go',
  code: 'HTTP status, such as 400, 404 or 503',
  error_code: 'Number of this error, from 10000 up',
  description: 'Message of the server; {err} and others in braces are replaced by details',
  comment: 'Note for developers of the server',
  help: 'What the error means, and how to solve it',
}

/** Formats an error for the editor, with a comment above each field. */
function errorToYaml(error: ErrorCode): string {
  const fields = Object.entries({...NO_ERROR, ...error}).map(([name, value]) => {
    const comment = COMMENTS[name]
    return `${comment ? `# ${comment}\n` : ''}${stringify({[name]: value}, {lineWidth: 0})}`
  })
  return fields.join('\n')
}

/**
 * Reads an edited error.
 *
 * @param others in the same table
 * @throws CliError with its faults
 */
function errorFromYaml(text: string, others: ErrorCode[]): ErrorCode {
  const lineCounter = new LineCounter()
  const document = parseYaml(text, {lineCounter, prettyErrors: false})
  const [fault] = document.errors
  if (fault) {
    throw new CliError(
      `not YAML: line ${lineCounter.linePos(fault.pos[0]).line || 1}: ${fault.message}`,
    )
  }

  const fields: unknown = document.toJS()
  if (!isObject(fields)) throw new CliError('fields must have the form NAME: VALUE')

  const error = fitToModel(fields as ErrorCode, NO_ERROR)
  // The others are included to find a number or constant that is taken.
  const faults = entryFaults([...others, error]).at(-1)!
  if (faults.length > 0) throw new CliError(faults.join(', '))
  return error
}
