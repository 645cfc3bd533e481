import {existsSync} from 'node:fs'
import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, Exit, ExitCode, UsageError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, examples, Flags, force, textOrNoneFlag} from '#core/flags/flags.ts'
import {isStdout, readNamedText} from '#core/os/files.ts'
import {writeReport} from '#core/os/output-file.ts'
import {counted} from '#core/output/human.ts'
import {Archive} from '#core/system-api/archive.ts'
import {describeProblem} from '#core/system-api/archive-format.ts'
import {
  type Analysis,
  analyze,
  parseAnalysis,
  renderAnalysis,
  renderMarkdown,
} from '#topics/diagnosis/audit/analysis.ts'
import {CHECKS, SUITES} from '#topics/diagnosis/audit/checks.ts'
import {readFacts} from '#topics/diagnosis/audit/facts.ts'

const SKIPPABLE = [...CHECKS.map(({code}) => code), ...Object.keys(SUITES)]

export default class AuditAnalyze extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Check an audit archive for problems'
  static override description =
    'Each check ends with PASS, WARN, FAIL or SKIP. The exit code is 10 if a check fails, and 9 if none fails but the archive is incomplete. Archives and reports of the Go client are supported.'
  static override examples = examples(
    'incident.zip',
    'incident.zip --skip SERVER_007 --skip leaf --markdown',
    'incident.zip --save report.json --force',
  )
  static override contradictions = [
    {load: ['skip' as const, 'save' as const], markdown: ['json' as const]},
  ]
  static override args = {
    archive: Args.string({description: 'Archive that `nats audit gather` wrote'}),
  }
  static override flags = {
    'max-examples': countFlag({default: 5, summary: 'Maximum number of examples for each check'}),
    skip: Flags.string({
      helpValue: 'CODE',
      options: SKIPPABLE,
      multiple: true,
      multipleNonGreedy: true,
      summary: 'Skip this check, or this suite of checks (repeatable)',
    }),
    load: textOrNoneFlag('FILE', 'Show a report written by --save instead of checking an archive'),
    save: textOrNoneFlag('FILE', 'Also write the report to a JSON file'),
    force: {...force, summary: 'Replace the --save file without confirmation'},
    markdown: Flags.boolean({summary: 'Print the report as Markdown'}),
    verbose: Flags.boolean({
      summary: 'Show the number of servers, accounts, streams and leaf nodes in the archive',
    }),
  }
  static override goClient: GoCompatibility = {successes: [ExitCode.Different, ExitCode.Partial]}

  /** The report has the format of the Go client. Also printed with exit codes 9 and 10. */
  async run() {
    const {args, flags} = await this.parse(AuditAnalyze)
    const {load, save, markdown, 'max-examples': maxExamples} = flags
    const file = args.archive ?? load
    if (file === undefined || (args.archive && load)) {
      throw new UsageError(
        'give an archive, or a report with --load',
        'nats audit gather --output FILE writes an archive',
      )
    }

    const analysis = load
      ? parseAnalysis(readNamedText(load, {absentCode: ExitCode.NotFound}), load, maxExamples)
      : await this.analyzeArchive(file, flags)

    if (save) {
      if (!isStdout(save) && existsSync(save)) await this.changes.confirm(`Replace ${save}?`, flags)
      writeReport(save, `${toJson(analysis, 2)}\n`, 0o600)
    }

    if (!isStdout(save)) {
      this.log(markdown ? renderMarkdown(analysis) : await renderAnalysis(file, analysis))
    }
    if (analysis.outcomes.FAIL > 0) throw new Exit(ExitCode.Different, analysis)

    const {complete, problems} = analysis.metadata
    if (complete) return analysis

    const message = `the archive is incomplete: ${problems.map(describeProblem).join('; ')}`
    throw new CliError(message, {exitCode: ExitCode.Partial, result: analysis})
  }

  private async analyzeArchive(
    path: string,
    {skip = [], verbose, 'max-examples': maxExamples}: Options,
  ): Promise<Analysis> {
    const archive = await Archive.open(path)
    const facts = await readFacts(archive, archive.metadata)
    if (verbose) {
      const {servers, limits: accounts, streams, leaves} = facts
      const serverCount = counted(servers.length, 'server')
      const accountCount = counted(accounts.length, 'account')
      this.notice(
        `Read ${serverCount}, ${accountCount}, ${counted(streams.length, 'stream')}, ${counted(leaves.length, 'leaf node')}`,
      )
    }

    return analyze(facts, archive.metadata, skip, maxExamples)
  }
}

type Options = {skip?: string[]; verbose?: boolean; 'max-examples': number}
