import {CliError, ExitCode} from '#core/base/errors.ts'
import {contextExists, contextNames, notFound} from '#core/connection/context-store/store.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {ContextBaseCommand} from '#topics/context/base-command.ts'
import {type CheckOutcome, checkContext, renderCheck} from '#topics/context/check.ts'

export default class ContextValidate extends ContextBaseCommand {
  readonly impact = 'reads'
  static override summary = 'Check contexts for problems'
  static override description =
    'Exits with 1 if a context has problems. For one named context the exit code is more specific: 2 for missing or damaged files, 4 permission denied, 5 no server, 6 timeout.'
  static override examples = examples('', 'local --connect')
  static override args = {name: Args.string({description: 'Context to check (default: all)'})}
  static override flags = {connect: Flags.boolean({summary: 'Connect with each context'})}

  async run() {
    const {args, flags} = await this.parse(ContextValidate)
    this.warnOfUnusedFlags((flag) => flag === 'timeout' && flags.connect)
    if (args.name !== undefined && !contextExists(args.name)) throw notFound(args.name)
    const names = args.name === undefined ? contextNames() : [args.name]

    const checks: CheckOutcome[] = []
    for (const name of names) {
      const check = await checkContext(name, flags, this.reporter)
      checks.push(check)
      this.log(renderCheck(check))
    }

    if (names.length === 0) this.log('No known contexts')
    const results = checks.map(({result}) => result)
    const failed = checks.filter(({result}) => !result.valid)
    const [firstFailed] = failed
    if (!firstFailed) return results

    const exitCode = args.name === undefined ? ExitCode.Failed : firstFailed.exitCode
    const faults = failed.flatMap(({result: {name, faults}}) =>
      faults.map((fault) => `${name}: ${fault}`),
    )
    const list = faults.length === 1 ? `: ${faults[0]}` : `\n  ${faults.join('\n  ')}`
    throw new CliError(`validation failed${list}`, {exitCode, result: results})
  }
}
