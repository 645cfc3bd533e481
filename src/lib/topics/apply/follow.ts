import {CliError, describeError, ExitCode, UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {createApi} from '#core/jetstream/api/api.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {isLoss} from '#core/jetstream/api/destructive/loss.ts'
import {statIfExists} from '#core/os/files.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {formatAssetTitle} from './config/defaults.ts'
import {applyChanges} from './perform/apply.ts'
import {type Change, isStreamChange} from './plan/change.ts'
import {planChanges} from './plan/plan.ts'
import {expandPath} from './read/files.ts'
import {readManifests, type Wanted} from './read/read.ts'
import {describeUnmanaged, renderChange} from './report/render.ts'

/**
 * How often to look for changed files. File system events are not used, because they do not reach a
 * container that shares a folder with its host.
 */
const INTERVAL_MS = 300

type Options = {
  /** The context that is saved for the server. */
  context?: string
  /** The number of servers; undefined if a configuration file may connect them to others. */
  size?: number
  reporter: Reporter
}

/** How to reach the local server. */
type Target = {url: string; settings: Settings; interrupt?: AbortSignal}

/** Files that are applied to a local server when it starts, and again when they change. */
export class FollowedFiles {
  private readonly paths: string[]
  private readonly options: Options
  private wanted: Wanted = new Map()
  /** The files that hold values of keys, each with its stamp from when it was read. */
  private readonly valueFileStamps = new Map<string, string>()
  private stateWhenRead = ''
  /** Whether the files have had more replicas than there are servers. */
  private hasLoweredReplicas = false
  private readonly ended = new AbortController()
  private following: Promise<void> | undefined

  constructor(paths: string[], options: Options) {
    this.paths = paths
    this.options = options
  }

  /** @throws UsageError for mistakes in the files */
  async read(): Promise<void> {
    const {context, reporter, size} = this.options
    if (this.paths.includes('-')) throw new UsageError('--apply: name a file or folder, not stdin')

    const stamps = this.files().map(stamp)
    this.valueFileStamps.clear()

    const opened = (file: string) => this.valueFileStamps.set(file, stamp(file))
    try {
      this.wanted = await readManifests(this.paths, {env: process.env, context, reporter, opened})
    } finally {
      this.stateWhenRead = [...stamps, ...this.valueFileStamps.values()].join('\n')
    }

    if (size !== undefined && lowerReplicas(this.wanted, size) && !this.hasLoweredReplicas) {
      this.hasLoweredReplicas = true
      reporter.notice(`replicas are lowered to ${size}, the number of local servers`)
    }
  }

  /**
   * Applies the files as they were read, except changes that would delete messages or positions.
   *
   * @param show receives a line for each change
   * @throws CliError (9) if a change fails
   */
  async apply(
    {url, settings, interrupt: signal}: Target,
    show: (line: string) => void,
  ): Promise<void> {
    const {reporter} = this.options
    const interrupt = AbortSignal.any([this.ended.signal, ...(signal ? [signal] : [])])
    const connection = await openConnection(settings, {reporter, lost() {}})

    try {
      const api = createApi(connection, settings)
      const {changes: planned, unmanaged} = await planChanges(api, this.wanted, {reporter})
      for (const one of unmanaged) reporter.inform(describeUnmanaged(one))
      for (const line of planned.length > 0 ? planned.map(renderChange) : ['No changes']) show(line)

      const withheld = findChangesToWithhold(planned)
      if (withheld.size > 0) {
        reporter.warn(
          `changes that delete data are not applied. To apply them${this.adviseRecreation(url)}`,
        )
      }

      const applied = planned.filter((change) => !withheld.has(change))
      const announcement = Announcement.withoutLoss(applied.filter(({forbidden}) => !forbidden))
      const outcomes = await applyChanges(api, applied, {announcement, interrupt, report() {}})
      if (interrupt.aborted) return

      const failed = outcomes.filter(({status, change}) => status !== 'done' && !change.forbidden)
      for (const {change, error} of failed) reporter.inform(`${formatAssetTitle(change)}: ${error}`)
      if (failed.length > 0) {
        throw new CliError(
          `${formatNumber(failed.length)} of ${counted(planned.length, 'change')} not applied`,
          {
            exitCode: ExitCode.Partial,
          },
        )
      }
    } finally {
      await closeConnection(connection)
    }
  }

  /** Applies the files again whenever they change. Mistakes are reported. */
  follow(target: Target, show: (line: string) => void): void {
    this.following = this.watch(target, show)
  }

  /** Ends `follow`. Call this before the server stops. */
  async stop(): Promise<void> {
    this.ended.abort()
    await this.following
  }

  private async watch(target: Target, show: (line: string) => void): Promise<void> {
    const {signal} = this.ended
    let latest = this.stateWhenRead
    while (await hasPassed(INTERVAL_MS, signal)) {
      const before = latest
      latest = this.state()

      // Files may still be being written, so a new state counts once it is seen twice in a row.
      if (latest === this.stateWhenRead || latest !== before) continue
      try {
        await this.read()
        await this.apply(target, show)
      } catch (error) {
        if (!signal.aborted) this.options.reporter.inform(describeError(error).message)
      }
    }
  }

  /** Differs when a file was changed, added or removed. */
  private state(): string {
    return [...this.files(), ...this.valueFileStamps.keys()].map(stamp).join('\n')
  }

  private files(): string[] {
    return this.paths.flatMap((path) => {
      try {
        return expandPath(path)
      } catch {
        // Reading reports the error.
        return []
      }
    })
  }

  /** `apply` would ask for the replicas that the files have. */
  private adviseRecreation(url: string): string {
    if (this.hasLoweredReplicas) {
      return ', delete these streams or consumers, and save a file again'
    }
    const files = this.paths.flatMap((path) => ['-f', path])
    return `: ${shellLine`nats apply ${files} --recreate --server ${url}`}`
  }
}

/** Waits, and returns false if the signal ends the wait. */
const hasPassed = (ms: number, signal: AbortSignal): Promise<boolean> =>
  delay(ms, signal).then(
    () => true,
    () => false,
  )

/** A text that changes with the file's modification time, size or inode. */
function stamp(file: string): string {
  const {mtimeMs, size, ino} = statIfExists(file) ?? {}
  return [file, mtimeMs, size, ino].join(' ')
}

/**
 * Finds changes that delete messages or positions of consumers, and the keys that would be set
 * again after such a change of their bucket.
 */
function findChangesToWithhold(changes: Change[]): Set<Change> {
  const lossy = changes.filter((change) => !change.forbidden && isLoss(change))
  const lossyStreams = new Set(lossy.filter(isStreamChange).map(({stream}) => stream))
  const keys = changes.filter(
    ({kind, stream, action}) => kind === 'key' && action === 'recreate' && lossyStreams.has(stream),
  )
  return new Set([...lossy, ...keys])
}

/**
 * Servers refuse more replicas than there are servers.
 *
 * @returns whether a stream or consumer had more
 */
function lowerReplicas(wanted: Wanted, size: number): boolean {
  const configs = [...wanted.values()]
    .flatMap((stream) => [stream, ...stream.consumers.values()])
    .flatMap(({config}) => (config && Number(config.num_replicas) > size ? [config] : []))
  for (const config of configs) config.num_replicas = size
  return configs.length > 0
}
