// A command such as `stream rm` describes its change, and builds one step for each stream or
// consumer. `BulkCommand` then previews the change for --dry-run, or confirms it and runs the
// steps. The `forecasts` of a change say what else the server will delete, and may be absent.
// Confirming gives an `Announcement`. Every request that deletes something needs one as proof.
import {CliError, describeError, Exit, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import type {confirmationFlags, FlagValues} from '#core/flags/flags.ts'
import {
  type Announcement,
  type LossPlan,
  reportForecasts,
} from '#core/jetstream/api/destructive/announcement.ts'
import {type IgnoreFlags, ignoreIfMissing} from '#core/jetstream/api/missing.ts'
import {shortList} from '#core/output/human.ts'
import type {Text} from '#core/output/sanitize.ts'

/** The change of one stream or consumer. */
export type BulkStep<R extends object> = {
  name: string
  /** The output with --dry-run. */
  dryRunResult: R
  /** Makes the change, reports it, and returns the output. */
  run: (announcement: Announcement) => Promise<R>
}

type Change = LossPlan & {
  /**
   * For --dry-run: whether anything would change, which gives the exit code 10. The default is
   * true. `unknown` also gives 10, and means that the stream or consumer may not exist.
   */
  isChange?: boolean | 'unknown'
}

/** The change of several streams or consumers. */
type Plan<R extends object> = Change & {
  /** Lists the streams or consumers. */
  table: Text
  steps: BulkStep<R>[]
}

type Flags = FlagValues<typeof confirmationFlags> & IgnoreFlags

/** Base of the commands that can change several streams or consumers at once. */
export abstract class BulkCommand extends NatsCommand {
  /**
   * Asks for confirmation, and makes one change. With --dry-run, it only says what it would do.
   *
   * @throws Exit (10) if --dry-run finds something to change
   */
  protected async changeOne<R extends object>(change: Change, step: BulkStep<R>, flags: Flags) {
    if (!flags['dry-run']) return step.run(await this.changes.confirmLoss(change, flags))
    reportForecasts(change.forecasts ?? [], this.changes.reporter)
    return this.changes.preview(change.effect, step.dryRunResult, change.isChange)
  }

  /**
   * Shows what will be changed, asks once, and makes one change after the other.
   *
   * @throws Exit (10) if --dry-run finds something to change; as runSteps
   */
  protected async changeSeveral<R extends object>(plan: Plan<R>, flags: Flags) {
    const {table, effect, forecasts = [], isChange = true, steps} = plan
    // The flags tell whether a question follows, for which the table may have to go to stderr.
    this.changes.show(table, flags)
    // Unlike `preview` in `changeOne`, this gives an array as the result.
    if (flags['dry-run']) {
      reportForecasts(forecasts, this.changes.reporter)
      this.log(`Would ${effect}`)
      const planned = steps.map(({dryRunResult}) => ({
        ...dryRunResult,
        dry_run: true as const,
      }))
      if (isChange) throw new Exit(ExitCode.Different, planned)
      return planned
    }

    return this.runSteps(steps, await this.changes.confirmLoss(plan, flags), flags)
  }

  /**
   * @throws CliError after a failure or an interrupt, with the output of the steps before; 9 if a
   *   step failed after others
   */
  private async runSteps<R extends object>(
    steps: BulkStep<R>[],
    announcement: Announcement,
    flags: Flags,
  ): Promise<R[]> {
    const {interrupt} = this
    const done: R[] = []
    for (const [i, {name, run}] of steps.entries()) {
      try {
        interrupt.throwIfAborted()
        // Another job may delete it first.
        await run(announcement).then(
          (result) => done.push(result),
          (error) => ignoreIfMissing(error, name, flags, this.reporter),
        )
      } catch (error) {
        const {message, hint, exitCode, stack} = describeError(error)
        // Only unexpected errors have a stack, and they must keep it.
        if (stack) throw error

        const skippedNames = steps.slice(i + 1).map((step) => step.name)
        if (skippedNames.length > 0) this.inform(`Unchanged: ${shortList(skippedNames).join(', ')}`)
        const isPartial = done.length > 0 && !interrupt.aborted
        throw new CliError(`stopped after ${done.length} of ${steps.length}: ${name}: ${message}`, {
          exitCode: isPartial ? ExitCode.Partial : exitCode,
          hint,
          result: done,
        })
      }
    }

    return done
  }
}
