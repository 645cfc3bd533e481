import {Exit, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {
  listPaths,
  manifestArgs,
  manifestFlags,
  nameOfContext,
  needSet,
} from '#topics/apply/flags.ts'
import {predictProblems} from '#topics/apply/perform/predict.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'
import {readManifests} from '#topics/apply/read/read.ts'
import {renderMarkdown} from '#topics/apply/report/markdown.ts'
import {describeUnmanaged, renderPlan, toRecord} from '#topics/apply/report/render.ts'

const FORMATS = ['text', 'markdown'] as const

export default class Diff extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Compare files with streams, consumers and buckets'
  static override description =
    'Shows what `nats apply` would change, and marks what a dry run finds to be not possible. The exit code is 0 if nothing would change, and 10 otherwise.'
  static override examples = examples(
    '-f nats/',
    '-f base.yaml -f prod.yaml',
    '-f nats/ --format markdown',
  )
  static override contradictions = [{format: ['json' as const]}]
  static override args = manifestArgs
  static override flags = {
    ...manifestFlags,
    format: Flags.custom<(typeof FORMATS)[number]>({options: [...FORMATS]})({
      helpValue: 'FORMAT',
      summary: 'Format of the output; markdown is for a comment on a pull request',
    }),
  }
  static override exitCodes = {10: 'the server differs from the files'}

  /** `old` and `new` are values of the JetStream API: durations in nanoseconds, sizes in bytes. */
  async run() {
    const {flags, raw} = await this.parse(Diff)
    const paths = listPaths(raw)
    needSet(flags)
    const wanted = await readManifests(paths, {
      account: flags.account,
      context: nameOfContext(await this.settings()),
      env: process.env,
      mayBeEmpty: flags.prune,
      reporter: this.reporter,
    })

    const api = await this.jetstream()
    const plan = await planChanges(api, wanted, {
      ...flags,
      isPreview: true,
      reporter: this.reporter,
    })
    const {changes} = plan
    // The plan has marked the subjects that are taken.
    await predictProblems(api, changes, {checksOwners: false})
    const result = {changes: changes.map(toRecord)}
    if (flags.format === 'markdown') {
      this.log(renderMarkdown(plan))
    } else {
      for (const one of plan.unmanaged) this.inform(describeUnmanaged(one))
      this.log(changes.length > 0 ? await renderPlan(changes, this.connections) : 'No changes')
    }

    if (changes.length > 0) throw new Exit(ExitCode.Different, result)
    return result
  }
}
