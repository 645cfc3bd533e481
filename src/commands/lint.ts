import {Exit, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {selectConnectionFlags} from '#core/connection/same-connection.ts'
import {Args, durationFlag, examples, Flags, withDefaultsInHelp} from '#core/flags/flags.ts'
import {shortList} from '#core/output/human.ts'
import type {LintCheckName} from '#topics/diagnosis/lint/catalog.ts'
import {CHECK_NAMES, lint, renderLintReport} from '#topics/diagnosis/lint/lint-report.ts'

const MONTH_MS = 30 * 86_400_000

const ruleNames = Flags.custom<LintCheckName>({
  helpValue: 'RULE',
  options: CHECK_NAMES,
  multiple: true,
  multipleNonGreedy: true,
})

export default class Lint extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Check streams, consumers and buckets for common mistakes'
  static override description =
    'Shows the effect of each problem, and a command that shows more or fixes it without deleting messages. Critical problems ' +
    'lose or stop messages, or process them twice. Warnings can be intentional, and do not change the exit code without --fail-on. In a system account, ' +
    'which has no streams, this command checks the servers.'
  static override examples = examples(
    '',
    'ORDERS --fail-on warning --skip replicas',
    '--check unused --idle 7d --json',
  )
  static override contradictions = [{check: ['skip' as const]}]
  static override exitCodes = {
    9: 'a stream or consumer could not be checked',
    10: 'a problem of the severity of --fail-on',
  }
  static override args = {stream: Args.string({description: 'Stream to check (default: all)'})}
  static override flags = {
    check: ruleNames({summary: 'Run only this check (repeatable)'}),
    skip: ruleNames({summary: 'Skip this check (repeatable)'}),
    'fail-on': Flags.option({options: ['warning', 'critical', 'never'] as const})({
      default: 'critical',
      helpValue: 'SEVERITY',
      summary: 'Exit with 10 on problems of this severity or worse',
    }),
    ...withDefaultsInHelp(
      {idle: durationFlag({summary: 'Report durable consumers that had no clients for this long'})},
      {idle: '30d'},
    ),
  }

  /** The worst findings come first. `object` is `STREAM`, `STREAM > CONSUMER` or a server. */
  async run() {
    const {args, flags} = await this.parse(Lint)
    const {check = CHECK_NAMES, skip = [], idle = MONTH_MS} = flags
    const checks = check.filter((name) => !skip.includes(name))

    const options = {stream: args.stream, checks, idle, flags: selectConnectionFlags(flags)}
    const {
      report,
      missing = [],
      unchecked,
    } = await lint(await this.jetstream(), () => this.servers(), options)

    const gaps = [...missing, ...unchecked]
    this.log(await renderLintReport(report, gaps.length === 0))
    for (const warning of shortList(gaps)) this.warn(warning)
    const {status} = report
    const shouldFail =
      status === 'critical' ? flags['fail-on'] !== 'never' : status === flags['fail-on']
    if (shouldFail) throw new Exit(ExitCode.Different, report)
    if (missing.length > 0 && flags['fail-on'] !== 'never') throw new Exit(ExitCode.Partial, report)
    return report
  }
}
