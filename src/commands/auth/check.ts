import {Exit, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, durationFlag, examples, withDefaultsInHelp} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {renderFindings, worstFirst} from '#core/output/layout/findings.ts'
import {CHECKS, checkStore} from '#topics/auth/check.ts'
import {chooseOperator} from '#topics/auth/store/select.ts'

const TWO_WEEKS_MS = 14 * 86_400_000

export default class AuthCheck extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Check operators, accounts, users and keys for problems'
  static override description =
    'Checks the files on this machine, not the servers. The exit code is 10 for critical problems.'
  static override examples = examples('', 'ACME --expire-warn 60d --json')
  static override exitCodes = {10: 'critical problems found'}
  static override args = {operator: Args.string({description: 'Operator to check (default: all)'})}
  static override flags = withDefaultsInHelp(
    {'expire-warn': durationFlag({summary: 'Warn about JWTs that expire within this time'})},
    {'expire-warn': '14d'},
  )

  async run() {
    const {args, flags} = await this.parse(AuthCheck)
    const only =
      args.operator === undefined
        ? undefined
        : (await chooseOperator(this.reporter, args.operator)).name

    const {findings, counts} = checkStore(only, flags['expire-warn'] ?? TWO_WEEKS_MS)

    const scope = [
      counted(counts.operators, 'operator'),
      counted(counts.accounts, 'account'),
      counted(counts.users, 'user'),
    ]
    this.log(await renderFindings(findings, CHECKS, scope.join(', ')))
    const report = {...counts, findings: worstFirst(findings)}
    if (findings.some(({severity}) => severity === 'critical')) {
      throw new Exit(ExitCode.Different, report)
    }
    return report
  }
}
