import {examples, Flags} from '#core/flags/flags.ts'
import {CheckCommand, outputFlags, wait} from '#topics/diagnosis/check/command.ts'
import {readChecks} from '#topics/diagnosis/check/config-file.ts'
import {summarizeResults} from '#topics/diagnosis/check/render.ts'
import {renderSummaryAs} from '#topics/diagnosis/check/render-text.ts'
import {findWorstLevel} from '#topics/diagnosis/check/run.ts'
import {describeZeroThreshold} from '#topics/diagnosis/check/zero-threshold.ts'

export default class ServerCheckAll extends CheckCommand {
  readonly impact = 'reads'
  static override summary = 'Run the checks in a file'
  static override description =
    'Runs all checks of a configuration file in parallel, for example in CI. The exit code is that of the worst result. See `nats help checks` for the format of the file, which `nats server check exporter` uses too.'
  static override examples = examples('--config checks.yaml', '--config checks.yaml --wait 2m')
  static override flags = {
    config: Flags.string({required: true, helpValue: 'FILE', summary: 'YAML file with the checks'}),
    ...outputFlags('text'),
    wait,
  }

  /** Each check has the fields of its own command. */
  async run() {
    const {flags} = await this.parse(ServerCheckAll)
    const jobs = await readChecks(flags.config, (context) => this.settings(context))
    for (const {name, check, zeros} of jobs) {
      for (const zero of zeros) {
        const warning = describeZeroThreshold(check, zero, Boolean(flags.wait))
        if (warning) this.warn(`check ${name}: ${warning}`)
      }
    }

    const results = await this.untilOk(jobs, flags.wait)

    const level = findWorstLevel(results.flatMap(({statuses}) => statuses))
    const {format = 'text', outfile, namespace} = flags
    return this.report(
      summarizeResults(results),
      level,
      {format, outfile},
      renderSummaryAs(results, namespace),
    )
  }
}
