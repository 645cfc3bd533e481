import {CliError, describeError} from '#core/base/errors.ts'
import {maxInteger, minus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {
  listStoredSubjects,
  type StreamConfig,
  type StreamSource,
  type Transform,
} from '#core/jetstream/api/streams.ts'
import {createStream, putConsumer} from '#core/jetstream/change/send.ts'
import {DESCRIPTION, TEMPORARY} from '../config/temporary.ts'
import {remove} from './retry.ts'

/** Errors for exceeded limits of the account or server. */
export const NO_ROOM: number[] = [
  ErrorCode.AccountResourcesExceeded,
  ErrorCode.InsufficientResources,
  ErrorCode.MemoryResourcesExceeded,
  ErrorCode.StorageResourcesExceeded,
]

/**
 * Creates a stream with its consumers under a temporary name and deletes it, to learn whether the
 * server accepts the configuration. The temporary stream neither receives nor sends messages: no
 * other stream or client uses its subjects, and nothing answers the requests for its mirror and
 * sources.
 *
 * @param before the stream that will be deleted first, whose reserved space is available then
 * @throws as createStream and putConsumer
 */
export async function rehearse(
  api: JetStreamApi,
  before: StreamConfig,
  after: StreamConfig,
  consumers: ConsumerConfig[],
): Promise<void> {
  const name = `${TEMPORARY}${Math.random().toString(36).slice(2, 12)}`
  const config = isolated(after, name)
  const announcement = Announcement.forOwnData(name)

  try {
    await createStream(api, {config}, announcement).catch((error) => {
      const isOutOfRoom = error instanceof ApiError && NO_ROOM.includes(error.errCode)
      if (!isOutOfRoom || !sharesSpace(before, after)) throw error
      return createStream(api, {config: shrink(config, before)}, announcement)
    })
    for (const consumer of consumers) {
      await putConsumer(api, name, isolatedConsumer(consumer, name), announcement, 'create')
    }
  } finally {
    await remove(api, () => deleteStream(api, name, announcement)).catch((error) => {
      throw new CliError(
        `the temporary stream ${name} could not be deleted: ${describeError(error).message}`,
        {
          hint: `if \`${shellLine`nats stream info ${name}`}\` still shows it, delete it: ${shellLine`nats stream rm ${name}`}`,
        },
      )
    })
  }
}

/** The smallest temporary stream that `rehearse` tries. */
export function toRehearsed(before: StreamConfig, after: StreamConfig): StreamConfig {
  const config = isolated(after, `${TEMPORARY}check`)
  return sharesSpace(before, after) ? shrink(config, before) : config
}

/** Reserves only the bytes that the stream needs beyond those of `before`, and at least one. */
const shrink = (config: StreamConfig, before: StreamConfig): StreamConfig => ({
  ...config,
  max_bytes: maxInteger(minus(config.max_bytes!, before.max_bytes!), 1),
})

/** Whether both reserve bytes in the same way, so that `after` can reuse those of `before`. */
const sharesSpace = (before: StreamConfig, after: StreamConfig): boolean =>
  Number(before.max_bytes) > 0 &&
  Number(after.max_bytes) > 0 &&
  before.storage === after.storage &&
  before.num_replicas === after.num_replicas

/** Adds the same first token to all subjects, so that they overlap as before. */
function isolated(config: StreamConfig, name: string): StreamConfig {
  const {mirror, sources, subject_transform: transform, republish} = config
  const subjects = listStoredSubjects(config)
  const withPrefix = <T extends Transform>({src, dest, ...rest}: T) => ({
    ...rest,
    src: src && `${name}.${src}`,
    dest: dest && `${name}.${dest}`,
  })

  return {
    ...config,
    name,
    description: DESCRIPTION,
    sealed: false,
    subjects: subjects.length > 0 ? subjects.map((subject) => `${name}.${subject}`) : undefined,
    mirror: mirror && isolatedOrigin(mirror, name),
    // With a start of its own, nobody waits for a source that cannot copy.
    sources: sources?.map((source) => ({
      ...isolatedOrigin(source, name),
      ...(!source.opt_start_time && {opt_start_seq: source.opt_start_seq || 1}),
    })),
    subject_transform: transform && withPrefix(transform),
    republish: republish && withPrefix(republish),
  }
}

/** Points a mirror or source at an API prefix on which nothing answers, without its `consumer`. */
const isolatedOrigin = ({consumer: _, ...origin}: StreamSource, name: string): StreamSource => ({
  ...origin,
  external: {api: `${name}.api`, deliver: `${name}.deliver`},
})

function isolatedConsumer(config: ConsumerConfig, name: string): ConsumerConfig {
  const {filter_subject: filter, filter_subjects: filters, deliver_subject: target} = config
  const changed: Json = {
    filter_subject: filter && `${name}.${filter}`,
    filter_subjects: filters?.map((subject) => `${name}.${subject}`),
    deliver_subject: target && `${name}.${target}`,
  }
  return {...config, ...changed}
}
