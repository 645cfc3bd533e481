import {isDeepStrictEqual} from 'node:util'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {type Integer, maxInteger, plus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError, ifFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerConfig, listReachableConsumers} from '#core/jetstream/api/consumers.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteConsumer, deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {listUnreachable} from '#core/jetstream/api/pages.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {
  type StreamConfig,
  type StreamInfo,
  streamNames,
  streamSettings,
} from '#core/jetstream/api/streams.ts'
import {withoutLeftoverStarts} from '#core/jetstream/change/leftover-start.ts'
import {createStream, putConsumer, updateStream} from '#core/jetstream/change/send.ts'
import {withoutServerMetadata} from '#core/jetstream/config/metadata.ts'
import {checkUnchanged, conflict, isSameConfig} from '#core/jetstream/loss/check.ts'
import {counted} from '#core/output/human.ts'
import type {ConsumerChange, StreamChange} from '../plan/change.ts'
import {gainedSubjects} from '../plan/relations.ts'
import {rehearse} from './rehearse.ts'
import {createDeadline, remove, retryUntil} from './retry.ts'

const defined = (configs: (ConsumerConfig | undefined)[]) =>
  configs.filter((config) => config !== undefined)

/** A consumer before and after its stream is created again. Without `after`, it is deleted. */
type ConsumerPair = {name: string; before?: ConsumerConfig; after?: ConsumerConfig}

/** A stream may be gone. The `result` is its old configuration, as a file for `apply`. */
export class DeletedError extends CliError {}

/** The server refused the configuration under a temporary name, so nothing was deleted. */
export class RehearsalError extends CliError {}

/**
 * Deletes a stream and creates it again with other settings and all its consumers. Nothing is
 * deleted before the server has accepted the same configuration under another name. If creating
 * then fails, the old configuration is restored.
 *
 * @param changes the changes of its consumers
 * @throws CliError that describes the lost data; a DeletedError if the stream could not be restored
 */
export async function recreateStream(
  api: JetStreamApi,
  change: StreamChange,
  changes: ConsumerChange[],
  announcement: Announcement,
): Promise<void> {
  const before = withoutServerMetadata(change.before as StreamConfig)
  const after = withoutServerMetadata(change.after as StreamConfig)

  const {name} = before
  for (const subject of gainedSubjects(change)) {
    const owner = (await streamNames(api, subject)).find((other) => other !== name)
    if (owner) {
      throw new CliError(`not deleted, because ${subject} is already stored by stream ${owner}`)
    }
  }

  const pairs = await collectConsumers(api, name, changes)
  await explainFailedRehearsal(
    rehearse(api, before, after, defined(pairs.map((pair) => pair.after))),
  )
  // If the files change `first_seq`, the stream starts there instead of after its last message.
  const canContinueSequence =
    (await jetstreamHas(api, 'firstSequence')) && !change.fixed.includes('first_seq')
  const {state} = (await checkUnchanged(api, change, change))!

  // What others changed during the rehearsal would be lost.
  if (!isDeepStrictEqual(await collectConsumers(api, name, changes), pairs)) {
    throw conflict('not deleted, because its consumers were changed meanwhile')
  }

  const existing = defined(pairs.map((pair) => pair.before))
  const lost = `${counted(state.messages, 'message')} and the positions of ${counted(existing.length, 'consumer')}`
  const fileToRestore = {streams: [{...before, consumers: existing}]}
  await remove(api, () => deleteStream(api, name, announcement)).catch((error) => {
    const reason = describeError(error).message
    throw new DeletedError(`it may have been deleted, along with ${lost}: ${reason}`, {
      result: fileToRestore,
    })
  })

  const nextSequence = canContinueSequence ? plus(state.last_seq, 1) : 0
  try {
    await createOrFind(api, after, nextSequence, announcement)
  } catch (error) {
    const reason = describeError(error).message
    await createOrFind(api, before, nextSequence, announcement).catch(() => {
      throw new DeletedError(
        `deleted, along with ${lost}, and could not be created again: ${reason}`,
        {
          result: fileToRestore,
        },
      )
    })

    const old = pairs.map((pair) => ({...pair, after: pair.before}))
    const message = `could not be created again; its old configuration was restored, but without ${lost}: ${reason}`
    await createConsumers(api, name, old, announcement).catch((consumerError) => {
      throw new CliError(`${message}; ${describeError(consumerError).message}`)
    })
    throw new CliError(message)
  }

  await createConsumers(api, name, pairs, announcement)
}

/**
 * @throws CliError if not all consumers are known, or (8) if one was changed since the changes were
 *   planned
 */
async function collectConsumers(
  api: JetStreamApi,
  stream: string,
  changes: ConsumerChange[],
): Promise<ConsumerPair[]> {
  const listing = await listReachableConsumers(api, stream)
  const [missing] = listUnreachable(listing)
  if (missing) throw new CliError(`not deleted, because its consumer ${missing.join(' ')}`)

  const changed = changes.find(({consumer, before}) => {
    const current = listing.items.find(({name}) => name === consumer)?.config
    return before && current ? !isSameConfig('consumer', current, before) : before !== current
  })
  if (changed) {
    throw conflict(`not deleted, because its consumer ${changed.consumer} was changed meanwhile`)
  }

  const existing = listing.items
    // Servers create these themselves, for mirrors and sources.
    .filter(({config}) => !config.direct && !config.sourcing)
    .map(({name, config}): ConsumerPair => {
      const change = changes.find(({consumer}) => consumer === name)
      const before = withoutServerMetadata({...config, name})
      return {name, before, after: change ? change.after : before}
    })

  const added = changes.filter(({before}) => !before)
  return [...existing, ...added.map(({consumer, after}) => ({name: consumer, after}))]
}

/**
 * Creates a stream, unless an attempt without a response did.
 *
 * @param nextSequence the sequence of its first message, 0 for the default. Mirrors of the deleted
 *   stream would skip messages whose sequences are lower than before
 */
async function createOrFind(
  api: JetStreamApi,
  config: StreamConfig,
  nextSequence: Integer,
  announcement: Announcement,
): Promise<void> {
  const first =
    nextSequence > 1 && !config.mirror
      ? {first_seq: maxInteger(nextSequence, config.first_seq ?? 0)}
      : {}
  const initial = {...config, ...first, sealed: false}
  const deadline = createDeadline(api)
  const create = () => createStream(api, {config: initial}, announcement)
  const {info} = await retryUntil(api, deadline, create).catch(async (error) => {
    const found = await retryUntil(api, deadline, () => ifFound(streamSettings(api, config.name)))
    // Another client could have created the stream.
    const isOurs = (saved: StreamConfig) =>
      isSameConfig('stream', withoutLeftoverStarts(saved), withoutLeftoverStarts(initial))
    if (!found || !isOurs({...found.config, ...first})) throw error
    return {info: found}
  })

  // The server needs first_seq only to create the stream.
  if (first.first_seq || config.sealed) {
    // A source that does not copy yet keeps its start.
    const created = {...config, sources: info.config.sources}
    await retryUntil(api, deadline, () =>
      updateStream(api, {...created, sealed: false}, {config: created}, announcement),
    )
  }
}

/** @throws CliError that names the consumers that could not be created */
async function createConsumers(
  api: JetStreamApi,
  stream: string,
  pairs: ConsumerPair[],
  announcement: Announcement,
): Promise<void> {
  const failed: string[] = []
  const deadline = createDeadline(api)
  for (const {name, before, after} of pairs) {
    if (!after) continue

    const create = (config: Json) =>
      retryUntil(api, deadline, () => putConsumer(api, stream, config, announcement))
    await create(after).catch(async (error) => {
      const restored = before && (await ifSuccessful(create(before)))
      const result = restored ? 'has its old configuration' : 'is deleted'
      failed.push(
        `consumer ${name} ${result}, because it could not be created again: ${describeError(error).message}`,
      )
    })
  }

  if (failed.length > 0) throw new CliError(failed.join('; '), {exitCode: ExitCode.Partial})
}

/** Deletes a consumer and creates it again, as `recreateStream` does with a stream. */
export async function recreateConsumer(
  api: JetStreamApi,
  {config}: StreamInfo,
  change: ConsumerChange,
  announcement: Announcement,
): Promise<void> {
  const {consumer, before, after} = change
  const stream = withoutServerMetadata(config)

  // Rehearse with all consumers: their number is limited, and those of a work queue must not select
  // the same messages.
  const all = await collectConsumers(api, stream.name, [change])
  await explainFailedRehearsal(
    rehearse(api, stream, stream, defined(all.map((pair) => pair.after))),
  )
  await checkUnchanged(api, change, change)
  await remove(api, () => deleteConsumer(api, stream.name, consumer, announcement))
  await createConsumers(api, stream.name, [{name: consumer, before, after}], announcement)
}

const explainFailedRehearsal = (rehearsal: Promise<void>): Promise<void> =>
  rehearsal.catch((error) => {
    const {message, hint, exitCode} = describeError(error)
    const Failure = error instanceof ApiError ? RehearsalError : CliError
    throw new Failure(
      `not deleted, because the new configuration could not be created under a temporary name: ${message}`,
      {hint, exitCode},
    )
  })
