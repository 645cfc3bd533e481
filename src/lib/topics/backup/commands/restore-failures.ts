import {join} from 'node:path'
import {CliError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import type {FailedStream} from '../each.ts'
import {tryDescription} from '../folder.ts'
import type {RestorePlan} from '../plan/plan.ts'

type PrintFailure = (failure: FailedStream, error: unknown) => Promise<void>

/** The streams of an account that could not be planned, restored or confirmed. */
export class RestoreFailures {
  /** In order. `stream` is the name of the folder, except for a failure after the restore. */
  readonly list: FailedStream[] = []
  /** The names of the failed streams. For an unreadable backup, it has the name of the folder. */
  private readonly streamNames = new Set<string>()
  private readonly directory: string
  private readonly print: PrintFailure

  constructor(directory: string, print: PrintFailure) {
    this.directory = directory
    this.print = print
  }

  /** Records a failure, and prints it. */
  readonly add = async (failure: FailedStream, error: unknown): Promise<void> => {
    const backup = tryDescription(join(this.directory, failure.stream))
    this.list.push(failure)
    this.streamNames.add(backup?.config.name ?? failure.stream)
    await this.print(failure, error)
  }

  /**
   * A stream that is restored without its source would later copy all messages of the source again,
   * so it is left out. A mirror cannot copy a message twice, and is not checked.
   *
   * @throws CliError if one of its sources is not restored
   */
  throwIfSourceFailed({folder, sources}: RestorePlan): void {
    const origin = sources.find(({source}) => this.streamNames.has(source.name))?.source.name
    if (!origin) return
    throw new CliError(`it is left out, because its source ${origin} is not restored`, {
      hint: `repeat the restore with --skip-existing. If the backup of ${origin} is lost, restore this one alone: ${shellLine`nats backup restore stream ${folder}`}`,
    })
  }
}
