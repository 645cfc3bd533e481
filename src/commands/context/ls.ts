import type {GoCompatibility} from '#core/base/compat.ts'
import {READ_ONLY} from '#core/connection/context-store/context.ts'
import {listContexts, selectedContextName} from '#core/connection/context-store/store.ts'
import {shownServers} from '#core/connection/settings/shown-urls.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {sanitize} from '#core/output/sanitize.ts'
import {ContextBaseCommand} from '#topics/context/base-command.ts'
import {maskedContext} from '#topics/context/masked.ts'

export default class ContextLs extends ContextBaseCommand {
  readonly impact = 'reads'
  static override summary = 'List contexts'
  static override description =
    'Unreadable contexts are reported on stderr. JSON shows secrets as ***; the file at "path" contains them.'
  static override aliases = ['context:list', 'context:l']
  static override examples = examples('', '--names', `--json`)
  static override flags = {
    names: Flags.boolean({summary: 'Print only the names, one per line'}),
    completion: Flags.boolean({
      summary: 'Print NAME:DESCRIPTION lines for shell completion',
      hidden: true,
    }),
  }
  static override goClient: GoCompatibility = {
    difference: {
      flags: ['json'],
      text: '--json shows passwords and tokens as ***; the file at "path" has them',
    },
  }

  /** Contexts have the format of their files; secrets are `***`. */
  async run() {
    const {flags} = await this.parse(ContextLs)
    this.warnOfUnusedFlags()

    const {contexts, broken} = listContexts()
    const selected = selectedContextName()

    for (const {error} of broken) this.inform(error.message)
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
        return [name + marks, description, shownServers(context.url)]
      })
      this.log(
        renderTable('Known Contexts', ['Name', 'Description', 'Servers'], rows, {
          shorten: ['Description', 'Servers'],
          drop: ['Servers'],
        }),
      )
      this.noteOverrides({NATS_CONTEXT: process.env.NATS_CONTEXT})
    }

    return contexts.map((context) => maskedContext(context))
  }
}
