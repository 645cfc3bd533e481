import {CliError} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import {replaceHintForApply} from '#core/jetstream/hints/explain.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import type {Change, ConsumerChange, StreamChange} from '../plan/change.ts'
import {canBePostponed, type Ordered, tryInOrder} from './order.ts'
import {toRehearsed} from './rehearse.ts'

/** Adds a `problem` to the changes that would fail, in the order of a real run. */
export async function predictProblems(
  api: JetStreamApi,
  changes: Change[],
  {checksOwners = true} = {},
): Promise<void> {
  if (changes.every(({kind}) => kind === 'key')) return

  const open = new Set(changes.filter(({forbidden, problem}) => !forbidden && !problem))
  const dryRun = await DryRun.begin(api)
  dryRun.checksOwners = checksOwners
  const check = async ({change, needed}: Ordered) => {
    if (!open.has(change)) return 'finished'

    const failed = needed.find(({problem, forbidden}) => problem && !forbidden)
    change.problem = failed && `it needs ${formatAssetTitle(failed)}`
    if (failed) return 'postponed'
    try {
      await checkChange(dryRun, change)
      return 'finished'
    } catch (error) {
      if (!(error instanceof CliError) || api.connection.isClosed()) throw error
      change.problem =
        error instanceof ApiError ? `${error.description} (${error.errCode})` : error.message
      change.hint = await replaceHintForApply(error)
      return canBePostponed(error) ? 'postponed' : 'finished'
    }
  }
  await tryInOrder(changes, check, 1)
}

async function checkChange(dryRun: DryRun, change: Change): Promise<void> {
  if (change.kind === 'stream') await checkStream(dryRun, change)
  if (change.kind === 'consumer') await checkConsumer(dryRun, change)
}

async function checkStream(dryRun: DryRun, change: StreamChange): Promise<void> {
  if (change.action === 'update') return dryRun.simulateUpdateStream(change.before, change.after)
  if (change.action === 'recreate') {
    const temporary = toRehearsed(change.before, change.after)
    await dryRun.simulateCreateStream(temporary)
    dryRun.simulateDeleteStream(temporary.name)
  }

  dryRun.simulateDeleteStream(change.stream)
  if (change.action !== 'delete') {
    await dryRun.simulateCreateStream({...change.after, sealed: false})
  }
}

async function checkConsumer(dryRun: DryRun, change: ConsumerChange): Promise<void> {
  const {stream, consumer} = change
  if (change.action === 'delete' || change.action === 'recreate') {
    await dryRun.simulateDeleteConsumer(stream, consumer)
  }
  if (change.action !== 'delete') {
    await dryRun.simulateSaveConsumer(stream, {...change.after, name: consumer})
  }
}
