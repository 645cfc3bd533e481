import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {messageTypes} from '#topics/schema/types.ts'

export default class SchemaSearch extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List the available JSON Schemas'
  static override aliases = ['schema:find', 'schema:list', 'schema:ls']
  static override examples = examples('advisory', '')
  static override args = {
    pattern: Args.string({default: '.', description: 'Regular expression to match types'}),
  }

  async run() {
    const {args} = await this.parse(SchemaSearch)
    const pattern = readPattern('PATTERN', args.pattern, 'i')
    const found = messageTypes.filter((type) => pattern.test(type))
    const list = found.map((type) => `\n  ${type}`).join('')
    this.log(found.length > 0 ? `Matched Schemas:\n${list}` : 'No schemas matched')
    return found
  }
}
