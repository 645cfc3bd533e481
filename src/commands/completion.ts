import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, Flags, forceOverrideFlag} from '#core/flags/flags.ts'
import {install} from '../completion/install.ts'
import {currentShell, shells} from '../completion/shells.ts'

export default class Completion extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Install or print shell completion'
  static override description =
    `Tab then completes commands, flags, values and existing names: contexts, streams, consumers, buckets, keys, objects and subjects. Names come from the server in use and are cached for 10 seconds; lookups time out after 1.5 seconds, or 0.4 if older names are cached.

--install writes the script to the right place, which its first lines name. Shell aliases work too, in bash after \`complete -F _nats ALIAS\`.`
  static override examples = ['nats completion bash --install', 'eval "$(nats completion bash)"']
  static override args = {
    shell: Args.string({
      options: Object.keys(shells),
      description: 'Shell to complete in (default: the one in $SHELL)',
    }),
  }
  static override flags = {
    install: Flags.boolean({summary: 'Install the script for the shell'}),
    force: forceOverrideFlag('Replace an existing file with different content'),
  }

  /** `next` describes the remaining step after `--install`. */
  async run() {
    const {args, flags} = await this.parse(Completion)
    const name = args.shell ?? currentShell()
    const shell = shells[name]!
    if (!flags.install) {
      if (flags.force) throw new UsageError('--force needs --install')
      this.log(shell.script.trimEnd())
      return {shell: name, script: shell.script}
    }
    const {file, next} = install(shell, flags)

    this.log(`Wrote ${file}\n${next}`)
    return {shell: name, file, next}
  }
}
