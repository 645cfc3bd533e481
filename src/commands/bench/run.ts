import {Args, examples, Flags, force, textFlag} from '../../lib/core/flags/flags.ts'
import {BenchCommand} from '../../lib/topics/bench/command.ts'
import {forReport, groupResults} from '../../lib/topics/bench/compare/compare.ts'
import {agentFlags} from '../../lib/topics/bench/flags.ts'
import {checkStreams} from '../../lib/topics/bench/plan-file/check-streams.ts'
import {
  loadPlan,
  renderPlanFile,
  renderResults,
  selectStages,
} from '../../lib/topics/bench/plan-file/read.ts'
import {openReports} from '../../lib/topics/bench/report/files.ts'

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
    'dry-run': Flags.boolean({summary: 'Show the stages and jobs without running them'}),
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
    const reports = openReports({html: flags.html}, this.warn)
    if (flags['dry-run']) {
      this.log(() => renderPlanFile({...plan, stages}))
      return {
        name: plan.name,
        stages: stages.map(({name, jobs}) => ({
          name,
          jobs: jobs.map((job) => ({name: job.name, plan: job.plan})),
        })),
      }
    }

    const {runStages} = await import('../../lib/topics/bench/plan-file/run.ts')
    const host = await this.host(flags)
    const plans = stages.flatMap(({jobs}) => jobs.map((job) => job.plan))
    const announcement = await this.announcePlans(plans, flags)

    const {results, failure} = await runStages(stages, {...host, announcement}, this.notice)
    for (const {name, warnings} of results) {
      for (const warning of warnings) this.warn(`${name}: ${warning}`)
    }

    if (results.length > 0) {
      this.log(() => renderResults(results))
      const groups = groupResults([results.map((result) => ({file: args.plan, result}))])
      for (const saved of await reports.write(forReport(groups, true), results)) this.notice(saved)
    }

    if (failure) throw failure
    return results
  }
}
