import {describeError, Exit, ExitCode} from '#core/base/errors.ts'
import {Args, examples, Flags, force, textFlag} from '#core/flags/flags.ts'
import {reportForecasts} from '#core/jetstream/api/destructive/announcement.ts'
import {addLosses} from '#core/jetstream/api/destructive/loss.ts'
import {BenchCommand} from '#topics/bench/commands/command.ts'
import {checkStreams} from '#topics/bench/commands/plan-file/check-streams.ts'
import {
  loadPlan,
  renderPlanFile,
  renderResults,
  selectStages,
} from '#topics/bench/commands/plan-file/read.ts'
import type {BenchmarkPlan} from '#topics/bench/kinds/index.ts'
import {agentFlags} from '#topics/bench/plan/flags.ts'
import {forReport, groupResults} from '#topics/bench/report/compare/compare.ts'
import {listLeaderWarnings} from '#topics/bench/report/compare/leader.ts'
import {openReports} from '#topics/bench/report/files.ts'

export default class BenchRun extends BenchCommand {
  readonly impact = 'deletes'
  static override summary = 'Run the benchmarks in a plan file'
  static override description =
    'A plan has stages, which run one after the other. A stage has jobs, which run at the same time. A job is a benchmark: its kind, and the flags of its command. A sweep repeats a stage with every combination of some values. See `nats help bench-plans`.'
  static override examples = examples(
    'plan.yaml',
    'plan.yaml --dry-run',
    'plan.yaml --html report.html',
    'plan.yaml --stage publish --json',
    "'{stages: [{name: a, sweep: {size: [16, 1KiB]}, jobs: [{kind: pub, subject: b}]}]}'",
  )
  static override args = {
    plan: Args.string({
      required: true,
      description: 'Plan file (YAML), - for stdin, or the plan itself in { }',
    }),
  }
  static override flags = {
    'dry-run': Flags.boolean({
      summary: 'Show the jobs without running them; the exit code is 10 if they delete your data',
    }),
    html: textFlag('FILE', 'Save a report with charts as a single HTML page'),
    force,
    ...agentFlags,
    stage: Flags.string({
      helpValue: 'NAME',
      multiple: true,
      multipleNonGreedy: true,
      summary: 'Run only this stage, with its sweep (repeatable)',
    }),
  }

  /** `--dry-run` prints the plans. */
  async run() {
    const {args, flags} = await this.parse(BenchRun)
    this.changes.begin()

    const plan = await loadPlan(args.plan, this.interrupt)
    const stages = selectStages(plan.stages, flags.stage)
    checkStreams(stages)
    const reports = openReports({html: flags.html}, this.reporter, this.jsonOutput)
    const plans = stages.flatMap(({jobs}) => jobs.map((job) => job.plan))
    if (flags['dry-run']) {
      this.log(() => renderPlanFile({...plan, stages}))
      const loss = await this.previewLoss(plans)
      const result = {
        name: plan.name,
        stages: stages.map(({name, jobs}) => ({
          name,
          jobs: jobs.map((job) => ({name: job.name, plan: job.plan})),
        })),
        /** Number of messages that would be deleted. */
        messages: loss?.messages,
      }
      if (loss?.isForeign) throw new Exit(ExitCode.Different, result)
      return result
    }

    const {runStages} = await import('#topics/bench/commands/plan-file/run.ts')
    const host = await this.host(flags)
    const announcement = await this.announcePlans(plans, flags)
    const observer = await this.showProgress()

    const {results, failure} = await runStages(
      stages,
      {...host, announcement, observer},
      this.progressReporter,
    )
    for (const result of results) this.warnAbout(result)

    if (results.length > 0) {
      this.logBeside(reports, () => renderResults(results))
      const groups = groupResults([results.map((result) => ({file: args.plan, result}))])
      for (const text of groups.flatMap(({entries}) => listLeaderWarnings(entries))) {
        this.inform(text)
      }
      for (const saved of await reports.write(forReport(groups, true), results)) this.notice(saved)
    }

    if (failure) throw failure
    return results
  }

  /** Undefined without a server, which is not needed to look at a plan. */
  private async previewLoss(plans: BenchmarkPlan[]) {
    try {
      await this.connect()
    } catch (error) {
      const {exitCode, message} = describeError(error)
      if (exitCode !== ExitCode.Unreachable) throw error
      this.inform(`The dry run has not checked streams and buckets: ${message}`)
      return undefined
    }

    const {plan, hasForeignLoss} = await this.forecastPlans(plans, {'dry-run': true})
    const {forecasts = []} = plan
    reportForecasts(forecasts, this.reporter)
    const {messages} = addLosses(forecasts.map(({loss}) => loss))
    return {messages, isForeign: hasForeignLoss}
  }
}
