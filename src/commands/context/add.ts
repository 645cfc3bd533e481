import {Args, examples} from '#core/flags/flags.ts'
import {ContextCommand, saveFlags} from '#topics/context/command.ts'

export default class ContextAdd extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Create or update a context'
  static override description =
    'Saves the given connection flags and the NATS_… variables in the environment. Paths of files become absolute. Other settings of an existing context are kept; an empty value ("") clears a setting. If a variable or a new login replaces a setting, it shows that, and asks in a terminal. --timeout, --connection-name and --trace are not saved.'
  static override aliases = ['context:create', 'context:save']
  static override examples = examples(
    'local --server nats://127.0.0.1:4222 --description "my machine" --select',
    'prod --server tls://nats.example.net --user ops --password "$SECRET"',
    'prod --creds prod.creds --embed',
  )
  static override args = {name: Args.string({description: 'Name of the context', required: true})}
  static override commonFlags = ['server', 'creds', 'embed', 'select', 'read-only']
  static override flags = saveFlags
  static override argumentAdvice = {invalid: 'give the address with --server'}

  async run() {
    const {args, flags} = await this.parse(ContextAdd)
    return this.save(args.name, flags)
  }
}
