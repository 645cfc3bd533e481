import {maskUrls} from '../../lib/base/secrets.ts'
import {NatsCommand} from '../../lib/command.ts'
import {READ_ONLY} from '../../lib/connection/context/context.ts'
import {listContexts, selectedContext} from '../../lib/connection/context/store.ts'
import {maskedContext} from '../../lib/context/render.ts'
import {examples, Flags} from '../../lib/flags/flags.ts'
import {sanitize} from '../../lib/output/sanitize.ts'
import {renderTable} from '../../lib/output/table.ts'

export default class ContextLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List contexts'
  static override description =
    'Unreadable contexts are reported on stderr. JSON shows secrets as ***; the file at "path" contains them.'
  static override aliases = ['list', 'l']
  static override examples = examples('', '--names', `--json`)
  static override flags = {
    names: Flags.boolean({summary: 'Print only the names, one per line'}),
    completion: Flags.boolean({
      summary: 'Print NAME:DESCRIPTION lines for the completion of a shell',
      hidden: true,
    }),
  }

  /** Contexts have the format of their files; secrets are `***`. */
  async run() {
    const {flags} = await this.parse(ContextLs)

    const {contexts, broken} = listContexts()
    const selected = selectedContext()

    for (const {error} of broken) this.warn(error.message)
    const described = contexts.map(
      ({name, context}) => [name, context.description.replace(/\s+/g, ' '), context] as const,
    )

    if (flags.completion) {
      // In zsh (_describe) and in bash completions, a colon ends the name. They show the
      // descriptions on a terminal, so control characters are removed.
      for (const [name, text] of described) {
        this.log(`${name.replaceAll(':', '\\:')}:${sanitize(text)}`)
      }
    } else if (flags.names) {
      for (const [name] of described) this.log(name)
    } else if (contexts.length === 0) {
      this.log('No known contexts')
    } else {
      const rows = described.map(([name, description, context]) => {
        const marks = `${name === selected ? '*' : ''}${context.read_only ? READ_ONLY : ''}`
        return [name + marks, description, maskUrls(context.url)]
      })
      this.log(
        renderTable('Known Contexts', ['Name', 'Description', 'Servers'], rows, {
          shorten: [1, 2],
          drop: [2],
        }),
      )
    }

    return contexts.map((context) => maskedContext(context))
  }
}
