import {basename, join} from 'node:path'
import {CliError, Exit, NotFoundError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {Args, Flags, optionalTextFlag, repeatable, splitList} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamNames} from '#core/jetstream/api/streams.ts'
import {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import {explainApiError} from '#core/jetstream/hints/explain.ts'
import {counted, shortList} from '#core/output/human.ts'
import {forwardTo} from '#core/output/reporter.ts'
import type {Text} from '#core/output/sanitize.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import {tagsFlag} from '#core/system-api/flags.ts'
import {checkQuorum, RestoredStream, waitForCluster} from '../confirm.ts'
import {asError, eachStream, type FailedStream, listFailures} from '../each.ts'
import {backupFolders, readDescription, readDescriptions, tryDescription} from '../folder.ts'
import {copiesFrom, sortByNeeds} from '../order.ts'
import {overrideConfig} from '../override.ts'
import {findExisting, findMissingConsumers, ReplacedError} from '../plan/existing.ts'
import {
  checkRestore,
  planRestore,
  type RestorePlan,
  readAccount,
  renderRestorePlan,
} from '../plan/plan.ts'
import {restoreWithProgress} from '../restore.ts'
import {RestoreCommand, restoreFlags} from './restore.ts'

/** `backup restore account` and `account restore`. */
export abstract class RestoreAccountCommand extends RestoreCommand {
  static override args = {
    directory: Args.string({description: 'Folder created by `backup account`', required: true}),
  }
  static override flags = {
    stream: repeatable('STREAM', 'Restore only this stream'),
    'skip-existing': Flags.boolean({summary: 'Skip the streams that exist'}),
    cluster: optionalTextFlag('CLUSTER', 'Place the streams in this cluster'),
    tag: tagsFlag('Place the streams on servers with this tag (repeatable)'),
    ...restoreFlags,
  }

  async run() {
    const {args, flags} = await this.parse(RestoreAccountCommand)
    this.changes.begin()
    const {directory} = args
    const {cluster, tag: tags, replicas} = flags
    const selected = selectFolders(directory, flags.stream && splitList('--stream', flags.stream))

    const api = await this.jetstream()
    const all = flags.stream ? '' : 'all '
    this.log(`Restoring backup of ${all}${selected.length} streams in directory "${directory}"\n`)
    const skipped = await this.findSkipped(api, directory, selected, flags)
    const folders = selected.filter((name) => !skipped.includes(name))

    const {reporter, interrupt: signal} = this
    const log = (text: Text) => this.log(text)
    /** The streams that are not restored. */
    const lacking = new Set<string>()
    const report = async ({stream, reason}: FailedStream, error: unknown) => {
      lacking.add(tryDescription(join(directory, stream))?.config.name ?? stream)
      await explainApiError(error, this.ctor, api.isMinimal)
      const {hint} = error as {hint?: string}
      const advice = hint ? `; ${this.connections.addFlags(hint, 2)}` : ''
      log(
        `Restore of ${stream} ${flags['dry-run'] ? 'would fail' : 'failed'}: ${reason}${advice}\n`,
      )
    }

    const together = folders.flatMap((name) => tryDescription(join(directory, name)) ?? [])
    const saved = readDescriptions(directory)
    const options = {withConsumers: flags.consumers, saved, signal, ...(await readAccount(api))}
    for (const {config: given, state} of together) {
      const config = overrideConfig(given, {replicas})
      options.defaults.upcoming.set(config.name, {config, stored: Number(state.bytes)})
    }
    const dryRun = flags['dry-run'] ? await DryRun.begin(api) : undefined
    const order = sortFolders(directory, folders)
    const plans = new Map<string, RestorePlan>()
    const plan = async (name: string) => {
      const folder = join(directory, name)
      const found = readDescription(folder)
      const backup = {...found, config: overrideConfig(found.config, {cluster, tags, replicas})}
      const request = {folder, backup, savedName: found.config.name}
      const followers = [...plans.values()].flatMap(({sources}) => sources)
      const made = await planRestore(api, request, {...options, followers})
      if (dryRun) await checkRestore(dryRun, made)
      plans.set(name, made)
    }
    const readable = await eachStream(api, order.planning, plan, report, signal)
    const complete = async (name: string) => {
      checkSources(plans.get(name)!, lacking)
      return name
    }
    const candidates = order.restoring.filter((name) => plans.has(name))
    const planned = await eachStream(api, candidates, complete, report, signal)
    planned.failed.unshift(...readable.failed)
    if (flags['dry-run'] && plans.size === 0 && planned.failed.length === 0) {
      this.log('Nothing to restore')
      return {directory, streams: [], failed: [], skipped}
    }

    const names = planned.done
    const sorted = names.map((name) => plans.get(name)!)
    const others = {saved, existing: options.streams}
    const advice = await this.reviewCopies(sorted, others, flags, (some) => {
      const streams = some.map(({folder}) => basename(folder))
      return ['account', directory, '--stream', streams.join(',')]
    })

    const effect = `restore ${counted(names.length, 'stream')}`
    const announcement = await this.announcePlans(effect, sorted, flags).catch((error) => {
      const {failed} = planned
      if (!(error instanceof Exit) || failed.length === 0) throw error
      const result = {...(error.result as object), failed}
      throw asError('the restore would fail', planned, result)
    })
    const restore = async (name: string) => {
      const plan = plans.get(name)!
      checkSources(plan, lacking)
      const output = {log, reporter, signal, announcement}
      if (!this.changes.isWatched()) return restoreWithProgress(api, plan, output)

      const info = await withStatusLine((show) => {
        const progress = forwardTo((notice) =>
          notice.isOptional ? show(notice.text) : reporter.report(notice),
        )
        return restoreWithProgress(api, plan, {...output, log() {}, reporter: progress})
      })
      log(`Restored ${renderRestorePlan({...plan, messages: info.state.messages})}`)
      return info
    }

    if (names.length === 0) this.warnings.clear()
    const unconfirmed: RestoredStream[] = []
    const restoreAndFollow = async (name: string) => {
      const info = await restore(name)
      unconfirmed.push(new RestoredStream(plans.get(name)!, info))
      return info
    }

    return this.withWarningsLast(async () => {
      const restored = await eachStream(api, names, restoreAndFollow, report, signal)
      if (advice && restored.hasEffect) reporter.warn(advice)

      const failed = [...planned.failed, ...restored.failed]
      const result = {directory, streams: restored.done, failed, skipped}
      for (const backup of await waitForCluster(api, unconfirmed, {signal, reporter}, result)) {
        const error = new ReplacedError(backup)
        const failure = {stream: backup.config.name, reason: error.message}
        restored.done = restored.done.filter(({config}) => config.name !== failure.stream)
        result.streams = restored.done
        failed.push(failure)
        await report(failure, error)
      }
      if (failed.length === 0) {
        checkQuorum(unconfirmed, result)
        this.changes.conclude(`Restored ${counted(restored.done.length, 'stream')}`)
        return result
      }

      this.log(`\n${listFailures('Restore Failures', failed)}`)
      throw asError('the restore failed', restored, result)
    })
  }

  /** @throws CliError (8) for a stream that exists and is not to be skipped, or is incomplete */
  private async findSkipped(
    api: JetStreamApi,
    directory: string,
    folders: string[],
    {'skip-existing': skipsExisting, consumers}: {'skip-existing'?: boolean; consumers: boolean},
  ): Promise<string[]> {
    const names = new Set(await streamNames(api))
    const skipped: string[] = []
    const incomplete = new Map<string, CliError>()
    for (const folder of folders) {
      const backup = tryDescription(join(directory, folder))
      const existing = backup && names.has(backup.config.name) && (await findExisting(api, backup))
      if (!existing) continue

      const {error, isPartial, isUnrelated} = existing
      const {name} = backup.config
      if (!skipsExisting) {
        error.hint += '; --skip-existing skips complete streams'
        throw error
      }
      if (isPartial) {
        incomplete.set(name, error)
        continue
      }

      this.log(`Skipping Stream "${name}", which exists`)
      if (isUnrelated) {
        this.warn(
          `Stream ${name} is missing the messages from the backup, because newer messages already use their sequences`,
        )
      }
      const missing = consumers
        ? await findMissingConsumers(api, name, join(directory, folder))
        : []
      if (missing.length > 0) {
        this.warn(
          `Stream ${name} is missing these consumers from the backup: ${shortList(missing).join(', ')}`,
        )
      }
      skipped.push(folder)
    }

    const [first] = incomplete.values()
    const others = shortList([...incomplete.keys()].slice(1)).join(', ')
    if (first && others) first.message += `. Also incomplete: ${others}`
    if (first) throw first
    return skipped
  }
}

/**
 * A stream that is restored before its source copies all of that again. A mirror cannot do so.
 *
 * @throws CliError if one of its sources is not restored
 */
function checkSources({folder, sources}: RestorePlan, lacking: Set<string>): void {
  const origin = sources.find(({source}) => lacking.has(source.name))?.source.name
  if (!origin) return
  throw new CliError(`it is left out, because its source ${origin} is not restored`, {
    hint: `repeat the restore with --skip-existing. If the backup of ${origin} is lost, restore this one alone: ${shellLine`nats backup restore stream ${folder}`}`,
  })
}

function selectFolders(directory: string, wanted: string[] | undefined): string[] {
  const folders = backupFolders(directory)
  if (folders.length === 0) throw new NotFoundError(`no backup in ${directory}`)

  const missing = wanted?.find((name) => !folders.includes(name))
  if (missing) throw new NotFoundError(`--stream: no backup of ${missing} in ${directory}`)
  return folders.filter((name) => wanted?.includes(name) ?? true)
}

/**
 * An origin is restored before its copies, which need its new identity. It is planned after them,
 * so that one pass over its archive compares it with their positions.
 */
function sortFolders(directory: string, folders: string[]) {
  const configs = new Map(
    folders.map((name) => [name, tryDescription(join(directory, name))?.config]),
  )
  const follows = (copy: string, origin: string) =>
    copiesFrom(configs.get(copy), configs.get(origin))
  const copies = folders.filter((name) => configs.get(name)?.mirror || configs.get(name)?.sources)
  const restoring = sortByNeeds(folders, (name) =>
    copies.includes(name) ? folders.filter((origin) => follows(name, origin)) : [],
  )
  const others = folders.filter((name) => !copies.includes(name))
  const planning = [...restoring.filter((name) => copies.includes(name)).reverse(), ...others]
  return {restoring, planning}
}
