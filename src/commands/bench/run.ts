import {describeError, Exit, ExitCode} from '#core/base/errors.ts'
import {Args, examples, Flags, force, textFlag} from '#core/flags/flags.ts'
import {listAllForecasts, reportForecasts} from '#core/jetstream/api/destructive/announcement.ts'
import {addLosses} from '#core/jetstream/api/destructive/loss.ts'
import {BenchCommand} from '#topics/bench/commands/command.ts'
import {checkStreamConflicts} from '#topics/bench/commands/plan-file/check-streams.ts'
import {loadPlan, selectStages} from '#topics/bench/commands/plan-file/read.ts'
import {renderPlanFile, renderPlanResults} from '#topics/bench/commands/plan-file/render.ts'
import type {BenchmarkPlan} from '#topics/bench/kinds/index.ts'
import {agentFlags} from '#topics/bench/plan/flags.ts'
import {maskHeaders} from '#topics/bench/plan/plan.ts'
import {groupResults, labelForReport} from '#topics/bench/report/compare/compare.ts'
import {listLeaderWarnings} from '#topics/bench/report/compare/leader.ts'
import {prepareReports} from '#topics/bench/report/files.ts'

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
    // From here on, the command continues if the reader of stdout exits.
    this.changes.continueIfStdoutCloses()

    const planFile = await loadPlan(args.plan, this.interrupt)
    const stages = selectStages(planFile.stages, flags.stage)
    checkStreamConflicts(stages)
    const reports = prepareReports({html: flags.html}, this.reporter, this.jsonOutput)
    // A plan file has stages of jobs, and the "plan" of a job is the settings of one benchmark.
    const jobPlans = stages.flatMap(({jobs}) => jobs.map((job) => job.plan))
    if (flags['dry-run']) {
      this.log(() => renderPlanFile({...planFile, stages}))
      const deletions = await this.previewDeletions(jobPlans)
      const result = {
        name: planFile.name,
        stages: stages.map(({name, jobs}) => ({
          name,
          jobs: jobs.map((job) => ({name: job.name, plan: maskHeaders(job.plan)})),
        })),
        /** Number of messages that would be deleted. */
        messages: deletions?.messages,
      }
      if (deletions?.isForeign) throw new Exit(ExitCode.Different, result)
      return result
    }

    const {runStages} = await import('#topics/bench/commands/plan-file/run.ts')
    const environment = await this.prepareEnvironment(flags)
    const announcement = await this.announcePlans(jobPlans, flags)
    const observer = await this.showProgress()

    const {results, failure} = await runStages(
      stages,
      {...environment, announcement, observer},
      this.progressReporter,
    )
    for (const result of results) this.warnAbout(result)

    if (results.length > 0) {
      this.logBeside(reports, () => renderPlanResults(results))
      // The report treats the results like a single file that is given to `bench compare`.
      const groups = groupResults([results.map((result) => ({file: args.plan, result}))])
      for (const text of groups.flatMap(({entries}) => listLeaderWarnings(entries))) {
        this.inform(text)
      }
      const isSingleFile = true
      const saved = await reports.write(labelForReport(groups, isSingleFile), results)
      for (const sentence of saved) this.notice(sentence)
    }

    if (failure) throw failure
    return results
  }

  /**
   * Reports which stored messages the jobs would delete. `isForeign` means that some belong to the
   * user, not to benchmarks. Undefined without a server, which is not needed to look at a plan.
   */
  private async previewDeletions(plans: BenchmarkPlan[]) {
    try {
      await this.connect()
    } catch (error) {
      const {exitCode, message} = describeError(error)
      if (exitCode !== ExitCode.Unreachable) throw error
      this.inform(`The dry run has not checked streams and buckets: ${message}`)
      return undefined
    }

    const {lossPlan, hasForeignLoss} = await this.checkAndForecastLoss(plans, {'dry-run': true})
    const forecasts = listAllForecasts(lossPlan)
    reportForecasts(forecasts, this.reporter)
    const {messages} = addLosses(forecasts.map(({loss}) => loss))
    return {messages, isForeign: hasForeignLoss}
  }
}
