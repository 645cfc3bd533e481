import {join} from 'node:path'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, Flags, force} from '#core/flags/flags.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {listUnreachable} from '#core/jetstream/api/pages.ts'
import {listReachableStreams, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {fileKey} from '#core/os/platform.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {type Print, startBackups} from '../concurrent.ts'
import {asError, eachStream, type FailedStream, listFailures} from '../each.ts'
import {backupFolders, refuseDash} from '../folder.ts'
import {describeRedelivering, failIfIncomplete, type Omissions} from '../omissions.ts'
import {type ArchiveNaming, renderSaved, saveStream, UnsupportedError} from '../save.ts'

/** `backup account` and `account backup`. */
export abstract class BackupAccountCommand extends NatsCommand {
  readonly impact = 'reads'
  protected abstract readonly naming: ArchiveNaming
  static override args = {
    target: Args.string({
      description: 'Backup folder, with a subfolder for each stream',
      required: true,
    }),
  }
  static override flags = {
    check: Flags.boolean({summary: 'Verify all messages first'}),
    consumers: Flags.boolean({allowNo: true, default: true, summary: 'Include consumers'}),
    force,
    'critical-warnings': Flags.boolean({
      char: 'w',
      summary: 'Treat streams that the server cannot back up as failures',
    }),
  }

  async run() {
    const {args, flags} = await this.parse(BackupAccountCommand)
    const {target} = args
    refuseDash(target)
    const {check, consumers, 'critical-warnings': failsIfUnsupported} = flags
    const api = await this.jetstream()
    const listing = await listReachableStreams(api)
    const unreachable = listUnreachable(listing)
    const streams = listing.items.filter(isOnline)
    const failed: FailedStream[] = unreachable.map(([stream, reason]) => ({
      stream,
      reason: `it ${reason}`,
    }))
    if (streams.length + failed.length === 0) throw new NotFoundError('no streams found')

    this.logTotals(target, streams)
    await this.changes.confirm('Perform backup?', flags)

    const unsupported: FailedStream[] = []
    const redelivering: string[] = []
    const incomplete: string[] = []
    const names = streams.map(({config}) => config.name).sort()
    const save = async (stream: string, print: Print) => {
      // Names that differ only in case share a folder on some systems. The first name gets it.
      const folderOwner = names.find((name) => fileKey(name) === fileKey(stream))
      if (folderOwner !== stream) {
        throw new CliError(`${folderOwner} uses the same folder on this system`)
      }

      const hooks = {
        omitted(omissions: Omissions) {
          redelivering.push(...omissions.redelivering)
          if (omissions.isAvoidable) incomplete.push(stream)
        },
        reporter: forwardTo((notice) => print(() => this.reporter.report(notice))),
        begun: ({state}: {state: {bytes: Integer}}) =>
          print(() =>
            this.log(`Starting backup of Stream "${stream}" with ${bytes(state.bytes)}\n`),
          ),
      }

      const options = {check, consumers, naming: this.naming}
      const saved = await saveStream(api, stream, join(target, stream), options, hooks)
      print(() => this.log(`${renderSaved(saved)}\n`))
      return saved
    }

    // Backups can run concurrently, but their output and results come in the order of the names.
    const backups = startBackups(streams, save)
    const outcome = await eachStream(api, names, backups.showAndAwait, (failure, error) => {
      this.log(`Backup of ${failure.stream} failed: ${failure.reason}\n`)
      if (error instanceof UnsupportedError && !failsIfUnsupported) unsupported.push(failure)
      else failed.push(failure)
    }).finally(backups.stop)

    const result = {target, streams: outcome.done, warnings: unsupported, failed}
    if (unsupported.length > 0) this.log(listFailures('Backup Warnings', unsupported))

    if (redelivering.length > 0) this.notice(describeRedelivering(redelivering))

    // Without any backup, there may be no folder.
    if (outcome.done.length > 0) {
      this.warnOfOtherFolders(target, [
        ...streams.map(({config}) => config.name),
        ...unreachable.map(([name]) => name),
      ])
    }

    if (failed.length > 0) {
      this.log(listFailures('Backup Failures', failed))
      throw asError('the backup failed', outcome, result)
    }
    failIfIncomplete(incomplete, result)
    return result
  }

  private logTotals(target: string, streams: StreamInfo[]): void {
    const total = (of: (info: StreamInfo) => Integer) =>
      streams.reduce((sum, info) => plus(sum, of(info)), 0 as Integer)
    this.changes.showOnStdout(`Performing backup of all streams to ${target}\n`)
    this.changes.showOnStdout(`    Streams: ${formatNumber(streams.length)}`)
    this.changes.showOnStdout(`       Size: ${bytes(total(({state}) => state.bytes))}`)
    this.changes.showOnStdout(
      `  Consumers: ${formatNumber(total(({state}) => state.consumer_count))}\n`,
    )
  }

  /** A restore takes every subfolder for a backup, such as that of a deleted stream. */
  private warnOfOtherFolders(target: string, streams: string[]): void {
    const others = backupFolders(target).filter((name) => !streams.includes(name))
    if (others.length > 0) {
      this.warn(
        `${target} also contains folders that are not part of this backup, which a restore would read too: ${others.join(', ')}`,
      )
    }
  }
}
