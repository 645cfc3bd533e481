import type {GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {Args} from '#core/flags/flags.ts'
import {inputName, readInputText} from '#core/message/stdin.ts'
import {findType} from '#topics/schema/types.ts'
import {listFaults, notValid, renderFaults} from '#topics/schema/validate.ts'

export default class SchemaValidate extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Validate a JSON document against a schema'
  static override description =
    'Reports each error with its path; for documents larger than 1 MiB only the first. The exit code is 1 if there are any.'
  static override aliases = ['schema:check']
  static override examples = [
    'nats schema validate stream_configuration stream.json',
    'nats stream info ORDERS --json | jq .config | nats schema validate stream_configuration -',
  ]
  static override args = {
    schema: Args.string({required: true, description: 'Message type, or its last part'}),
    file: Args.string({required: true, description: 'File with the document; - for stdin'}),
  }
  static override goClient: GoCompatibility = {successes: ['finding']}

  /** Each fault is `/path/to/field: problem`. With exit code 1 the array is not empty. */
  async run() {
    const {args} = await this.parse(SchemaValidate)
    const name = args.file === '-' ? 'stdin' : args.file
    const text = await readInputText(args.file, {signal: this.interrupt})

    const faults = listFaults(parseJsonDocument(inputName(args.file), text), args.schema)

    if (faults.length > 0) {
      this.log(renderFaults(name, faults))
      throw notValid(name, faults, faults)
    }
    this.log(`${name} validates against ${findType(args.schema)}`)
    return faults
  }
}
