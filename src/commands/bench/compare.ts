import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, textFlag} from '#core/flags/flags.ts'
import {createAssertFlag} from '#topics/bench/plan/flags.ts'
import {checkAllResults} from '#topics/bench/report/compare/check-all.ts'
import {
  groupResults,
  labelForReport,
  listComparisonWarnings,
  listUnmatched,
  renderComparison,
  toComparisonJson,
} from '#topics/bench/report/compare/compare.ts'
import {readResults} from '#topics/bench/report/compare/read.ts'
import {prepareReports} from '#topics/bench/report/files.ts'
import {describeFailedAssertions, parseAssertion} from '#topics/bench/result/assertions.ts'

export default class BenchCompare extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Compare benchmark results and check thresholds'
  static override description =
    `Reads what benchmarks and plans print with --json, and shows each result next to the first one: the median of the runs, and the sum of errors and lost messages. A difference counts as better or worse only if it exceeds the variation between runs.

--assert takes NAME OPERATOR VALUE, where NAME is rate, highest_rate, byte_rate, messages, sent, seconds, errors, lost, not_sent, unanswered, duplicates, redelivered, backlog, out_of_order, unknown, ack_pause, delivery_pause, retries, reconnects, min, mean, p50, p90, p95, p99, p999, p9999 or max. VALUE is a count, a size, a duration, or a multiple of the same figure in the first result, such as 0.95x. Assertions on rates and latencies fail if messages failed or an agent was lost, unless an assertion on errors allows that, and for a search that did not finish. In a plan, an assertion applies to the jobs that have its figure; highest_rate needs a search in each stage. If an assertion fails, the exit code is 10.`
  static override examples = [
    'nats bench compare before.json after.json',
    `nats bench compare before.json after.json --assert 'rate >= 0.5x' --assert 'errors == 0'`,
    `nats bench pub bench.orders --json | nats bench compare - --assert 'rate >= 10k' --html report.html`,
  ]
  static override args = {
    files: Args.string({
      multiple: true,
      required: true,
      description: 'Result files (JSON); - for stdin',
    }),
  }
  static override flags = {
    assert: createAssertFlag(
      'Fail unless this is true for every result, for example "p99 <= 5ms" (repeatable)',
    ),
    html: textFlag('FILE', 'Save a report with charts as a single HTML page'),
  }

  /**
   * Also printed with exit code 10. A difference has the `first` value, the current `value`, their
   * `ratio` and a `verdict`.
   */
  async run() {
    const {args, flags} = await this.parse(BenchCompare)
    // The report and the exit code must not be lost if the reader of stdout exits early.
    this.changes.continueIfStdoutCloses()
    const assertions = (flags.assert ?? []).map(parseAssertion)
    const reports = prepareReports({html: flags.html}, this.reporter, this.jsonOutput)
    if (args.files.filter((file) => file === '-').length > 1) {
      throw new UsageError('stdin (-) can be given only once')
    }

    const files = await Promise.all(args.files.map((file) => readResults(file, this.interrupt)))
    const isSingleFile = files.length === 1
    // A group has the results that are compared with each other, such as the same job in each file.
    const groups = groupResults(files)
    const relative = assertions.find((assertion) => assertion.isRatio)
    if (relative && groups.every(({entries}) => entries.length < 2)) {
      throw new UsageError(
        `--assert ${JSON.stringify(relative.text)} needs at least two results to compare`,
      )
    }

    const groupWarnings = new Set(
      groups.flatMap((group) => listComparisonWarnings(group, isSingleFile)),
    )
    const warnings = [...listUnmatched(groups, files), ...groupWarnings]
    for (const warning of warnings) this.inform(warning)
    this.logBeside(reports, () => renderComparison(files))
    const checksWithText = checkAllResults(groups, assertions)
    const checksForJson = checksWithText.map(({text: _, ...finding}) => finding)
    const comparison = {groups: toComparisonJson(groups), assertions: checksForJson, warnings}
    const findingsForHtml = {warnings, assertions: checksWithText}
    const saved = await reports.write(
      labelForReport(groups, isSingleFile),
      comparison,
      findingsForHtml,
    )
    for (const sentence of saved) this.notice(sentence)

    const failed = checksWithText.filter(({held}) => !held).map(({text}) => text)
    if (failed.length === 0) return comparison

    throw new CliError(describeFailedAssertions(failed), {
      exitCode: ExitCode.Different,
      result: comparison,
    })
  }
}
