// `apply` reads files into wanted fields (`readManifests`), compares these with the configuration
// on the server (`planChanges`), and makes the changes in the order of their dependencies
// (`applyChanges`). An asset is a stream, consumer or key, and a change is what has to be done to
// one asset.

import {CliError, Exit, ExitCode} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {confirmationFlags, examples, Flags, repeatable} from '#core/flags/flags.ts'
import {isLoss} from '#core/jetstream/api/destructive/loss.ts'
import {describeLoss} from '#core/jetstream/api/destructive/operation.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {formatAssetTitle} from '#topics/apply/config/defaults.ts'
import {
  listPaths,
  manifestArgs,
  manifestFlags,
  nameOfContext,
  needSet,
} from '#topics/apply/flags.ts'
import {type ApplyOutcome, applyChanges} from '#topics/apply/perform/apply.ts'
import {predictProblems} from '#topics/apply/perform/predict.ts'
import type {Change} from '#topics/apply/plan/change.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'
import {readManifests} from '#topics/apply/read/read.ts'
import {renderPlan, toRecord} from '#topics/apply/report/render.ts'

const DONE = {create: 'Created', update: 'Updated', recreate: 'Recreated', delete: 'Deleted'}
const NEEDS_RECREATE = 'changes marked with ! need --recreate'
/** How long a change may take to finish after an interrupt. */
const GRACE_MS = 30_000

export default class Apply extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Create or change streams, consumers and buckets'
  static override description =
    'Makes the server match files, which `nats help apply-files` describes: YAML or JSON, output of `stream info --json`, or manifests for Kubernetes. Settings that are not in the files keep their values. If a change fails, the others continue, and the exit code is 9.'
  static override examples = examples(
    '-f nats/ --yes',
    '-f base.yaml -f prod.yaml --yes',
    '-f nats/ --set team-a --prune --yes',
  )
  static override args = manifestArgs
  static override commonFlags = ['file', 'dry-run', 'prune', 'set', 'yes']
  static override flags = {
    ...manifestFlags,
    yes: Flags.boolean({
      char: 'y',
      aliases: ['force'],
      summary: 'Skip the confirmation, except for deleting messages',
    }),
    'dry-run': confirmationFlags['dry-run'],
    recreate: Flags.boolean({
      summary: 'Delete and recreate resources that the server cannot change',
    }),
    'allow-delete': repeatable(
      'STREAM',
      'Skip the confirmation to delete this stream, or messages in it',
    ),
  }

  /** `old` and `new` are values of the JetStream API: durations in nanoseconds, sizes in bytes. */
  async run() {
    const {flags, raw} = await this.parse(Apply)
    const paths = listPaths(raw)
    needSet(flags)
    if (!flags['dry-run']) this.changes.continueIfStdoutCloses()
    const context = nameOfContext(await this.settings())

    const wanted = await readManifests(paths, {
      account: flags.account,
      context,
      env: process.env,
      reporter: this.reporter,
    })

    const api = await this.jetstream()
    const planned = await planChanges(api, wanted, {...flags, reporter: this.reporter})
    const needsRecreate = (change: Change) =>
      change.action === 'recreate' && !change.forbidden && !flags.recreate
    // These include changes that are forbidden or have a problem, which `applyChanges` skips.
    const toApply = planned.filter((change) => !needsRecreate(change))
    const lackingRecreate = planned.filter(needsRecreate)
    if (flags['dry-run']) await predictProblems(api, toApply)

    const preview = {changes: planned.map(toRecord), dry_run: flags['dry-run']}
    if (planned.length === 0) {
      this.log('No changes')
      return preview
    }

    this.changes.showOnStdout(await renderPlan(planned, this.connections))
    if (flags['dry-run']) {
      const failing =
        lackingRecreate.length + toApply.filter((one) => one.forbidden || one.problem).length
      if (failing === 0) throw new Exit(ExitCode.Different, preview)
      throw new CliError(
        `${formatNumber(failing)} of ${counted(planned.length, 'change')} would not be applied`,
        {
          exitCode: ExitCode.Partial,
          hint: lackingRecreate.length > 0 ? NEEDS_RECREATE : undefined,
          result: preview,
        },
      )
    }

    const countedChanges = counted(planned.length, 'change')
    const streams = planned.map(({stream}) => stream)
    const confirmation = {
      effect: `apply ${countedChanges}`,
      question: `Apply ${countedChanges}?`,
      streams,
      flag: '--yes',
    }
    const announcement = await this.changes.confirmLoss(confirmation, {force: flags.yes})
    await this.confirmLosses(toApply, flags['allow-delete'])

    this.interruption.grace = GRACE_MS
    const {interrupt} = this
    const outcomes = await applyChanges(api, toApply, {
      announcement,
      interrupt,
      report: (outcome) => this.report(outcome),
    })

    const result = {
      changes: [
        ...outcomes.map(({change, status, error, deleted}) => ({
          ...toRecord(change),
          status,
          error,
          deleted,
        })),
        ...lackingRecreate.map((change) => ({
          ...toRecord(change),
          status: 'skipped' as const,
          error: 'needs --recreate',
        })),
      ],
    }

    const unfinished = outcomes.filter(({status}) => status !== 'done')
    const count = lackingRecreate.length + unfinished.length
    if (count === 0) return result

    const hints = [
      lackingRecreate.length > 0 ? NEEDS_RECREATE : '',
      unfinished.some(({isTemporary}) => isTemporary)
        ? 'run the command again to complete them'
        : '',
    ]
    const notApplied = `${formatNumber(count)} of ${counted(planned.length, 'change')} not applied`

    throw new CliError(interrupt.aborted ? `interrupted: ${notApplied}` : notApplied, {
      exitCode: interrupt.aborted ? interrupt.reason.exitCode : ExitCode.Partial,
      hint: hints.find(Boolean),
      result,
    })
  }

  /** Asks before messages are deleted, also with --yes. */
  private async confirmLosses(changes: Change[], allowed: string[] = []): Promise<void> {
    const losses = changes.filter(
      ({stream, messages, forbidden, problem}) =>
        messages > 0 && !forbidden && !problem && !allowed.includes(stream),
    )

    // Name all missing flags at once, instead of one in each run.
    const missingFlags = [
      ...new Set(losses.map(({stream}) => shellLine`--allow-delete ${stream}`)),
    ].join(' ')
    for (const change of losses) {
      // A change is both an operation and its loss. The first description is that of the messages.
      await this.changes.confirm(
        `${formatAssetTitle(change)}: ${describeLoss(change, change)[0]}. Continue?`,
        {},
        {flag: missingFlags},
      )
    }
  }

  private report({change, status, error, hint, deleted}: ApplyOutcome): void {
    const done = `${DONE[change.action]} ${formatAssetTitle(change)}`
    if (status === 'done' && (change.action === 'delete' || isLoss(change))) {
      this.changes.logDeletion(done)
    } else if (status === 'done') {
      this.log(done)
    } else if (error !== 'interrupted') {
      // Interrupted changes are only counted, in the final error.
      this.inform(`${formatAssetTitle(change)}: ${error}${hint ? `; ${hint}` : ''}`)
    }

    if (deleted) {
      this.inform(
        `to recreate the deleted resource, pass this to \`nats apply -f -\`: ${toJson(deleted)}`,
      )
    }
  }
}
