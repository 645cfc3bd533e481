import {contextExists} from '#core/connection/context-store/store.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {ContextCommand, saveFlags} from '#topics/context/command.ts'

export default class ContextAdd extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Create or update a context'
  static override description =
    'Saves the given connection flags and the NATS_… variables in the environment. Paths of files become absolute. Other settings of an existing context are kept; an empty value ("") clears a setting. A variable replaces a saved server or login only after a confirmation. With --context, a new context begins as a copy of that one. --timeout, --connection-name and --trace are not saved.'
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
    // NATS_CONTEXT and the context of `nats shell` are not meant to be copied.
    const base = this.flagsWrittenByUser.includes('context') ? flags.context : undefined
    const isCopy = base && base !== args.name && !contextExists(args.name)
    return this.save(args.name, flags, {source: isCopy ? base : undefined})
  }
}
