import {Args, examples} from '#core/flags/flags.ts'
import {ContextCommand, saveFlags} from '#topics/context/command.ts'

export default class ContextCopy extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Copy a context'
  static override description =
    'Fails if the new name exists. As with `context add`, NATS_… variables in the environment are saved too.'
  static override aliases = ['context:cp']
  static override examples = examples(
    'prod staging --server nats://staging.example.net --description staging',
  )
  static override args = {
    source: Args.string({description: 'Context to copy', required: true}),
    name: Args.string({description: 'Name of the copy', required: true}),
  }
  static override commonFlags = ['description', 'select', 'read-only']
  static override flags = saveFlags

  async run() {
    const {args, flags} = await this.parse(ContextCopy)
    return this.save(args.name, flags, {source: args.source})
  }
}
