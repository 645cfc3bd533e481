import {stringify} from 'yaml'
import {NotFoundError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {findType, loadSchema, suggestType} from '#topics/schema/types.ts'

export default class SchemaInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show a JSON Schema'
  static override description =
    'The schemas use draft 2020-12, have no external references, and describe servers up to 2.15.'
  static override aliases = ['schema:show', 'schema:view']
  static override examples = examples(
    'io.nats.jetstream.api.v1.stream_configuration',
    'stream_action --yaml',
  )
  static override args = {
    schema: Args.string({required: true, description: 'Message type, or its last part'}),
  }
  static override flags = {yaml: Flags.boolean({summary: 'Print YAML'})}

  async run() {
    const {args, flags} = await this.parse(SchemaInfo)
    const type = findType(args.schema)
    if (!type) {
      throw new NotFoundError(`there is no schema ${quote(args.schema)}`, suggestType(args.schema))
    }
    const schema = loadSchema(type)

    if (flags.yaml) {
      this.log(stringify(schema, {aliasDuplicateObjects: false, lineWidth: 0}).trimEnd())
    } else {
      this.log(JSON.stringify(schema, null, 2))
    }
    return schema
  }
}
