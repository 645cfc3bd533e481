import {nuid} from '@nats-io/nats-core'
import {CliError, describeError, NotFoundError} from '#core/base/errors.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerConfig, consumerInfo} from '#core/jetstream/api/consumers.ts'
import {type StreamInfo, streamInfo, streamSettings} from '#core/jetstream/api/streams.ts'
import {getSubjectFilter, getSubscriberConsumer, OWN_CONSUMER} from '../plan/plan.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'
import {createConsumerConfig, createOwnConsumer, removeOwnConsumer} from './own-consumer.ts'
import {setUpStream} from './publish.ts'
import {storesSubjectDirectly} from './reach.ts'
import {readStoredRun} from './stored-run.ts'

type Context = SetupContext<'subject' | 'stream'>
type NamedConsumer = ConsumerConfig & {name: string}

/** After this time the server deletes the consumers of a benchmark that was killed. */
const MIN_INACTIVE_MS = 300_000
/** Clients keep sequences as numbers, which must stay exact during the benchmark. */
const MAX_SEQUENCE = 2 ** 52

/** `js pubsub`: prepares the stream, and a durable consumer for each subscriber. */
export async function setUpPubsub(context: Context): Promise<WorkloadSetup> {
  const {plan, api, reporter} = context
  const stream = plan.stream.name
  // Refuse an unsuitable stream before it is changed or purged.
  const existing = await ifFound(streamInfo(api, stream))
  if (existing) checkSubscribable(existing)

  const setup = await setUpStream(context)
  // Read the stream again: the consumers start after what it has now, which --purge can change.
  const template = createConsumerTemplate(context, await streamInfo(api, stream))
  const consumers = Array.from({length: plan.subscribers ?? 1}, (_, client) =>
    getSubscriberConsumer(plan, template, client),
  )

  // The result must be reported even if the server is gone.
  const close = async () => {
    try {
      for (const {name} of consumers) await removeOwnConsumer(context, stream, name)
    } catch (error) {
      reporter.inform(
        `The consumers ${template.name}-* were not deleted: ${describeError(error).message}`,
      )
    }
  }

  try {
    for (const consumer of consumers) {
      await createOwnConsumer(context, stream, consumer.name, consumer)
    }
  } catch (error) {
    await close()
    throw error
  }

  const subjects = template.filter_subject ? [template.filter_subject] : []
  return {
    ...setup,
    // Each subscriber derives the name of its consumer from the template.
    facts: {consumer: template},
    repair: () => repair(context, consumers),
    readStored: ({stamp, elapsed}, signal) =>
      readStoredRun(api, {stream, subjects, runHash: stamp, elapsed}, signal).catch((error) => {
        reporter.inform(
          `Cannot check that the messages are still stored: ${describeError(error).message}`,
        )
        return 'unknown' as const
      }),
    close,
  }
}

/** @throws CliError for a stream that `js pubsub` cannot use */
export function checkSubscribable({config: {name, retention}, state}: StreamInfo): void {
  const hint = 'create another stream with --create --stream NAME'
  if (retention === 'workqueue') {
    throw new CliError(`stream ${name} is a work queue; reading it would delete messages`, {hint})
  }
  if (state.last_seq > MAX_SEQUENCE) {
    throw new CliError(`the sequences of stream ${name} are too high for this benchmark`, {hint})
  }
}

/** The configuration that the consumers of all subscribers share. Its name is their prefix. */
function createConsumerTemplate({plan}: Context, {config, state}: StreamInfo): NamedConsumer {
  // If a transform or mapping changes the subjects, the consumers cannot filter by them.
  // Subscribers then recognize the messages of the benchmark only by the stamps in their bodies.
  const changesSubjects = config.subject_transform || !storesSubjectDirectly(config, plan)
  const consumer = {filter: changesSubjects ? [] : [getSubjectFilter(plan)]}
  const inactive = Math.max(MIN_INACTIVE_MS, 2 * plan.idleTimeout) * 1e6
  return {
    // Each of these consumers has a single client.
    ...createConsumerConfig({...plan, consumer, clients: 1}),
    name: `${OWN_CONSUMER}-${nuid.next()}`,
    inactive_threshold: config.consumer_limits?.inactive_threshold || inactive,
    // Unlike a sequence, a time remains the right start when the stream loses its data.
    ...(state.messages > 0 ? {deliver_policy: 'by_start_time', opt_start_time: state.last_ts} : {}),
  }
}

/**
 * Creates the stream and the consumers again if they are gone, as after the restart of a server
 * with a memory stream.
 *
 * @throws NotFoundError if the stream is gone, and the benchmark has no --create
 */
async function repair(context: Context, consumers: NamedConsumer[]): Promise<void> {
  const {plan, api, reporter} = context
  const {name: stream, create} = plan.stream
  if (!(await ifFound(streamSettings(api, stream)))) {
    if (!create) {
      throw new NotFoundError(
        `stream ${stream} no longer exists`,
        'with --create, the benchmark creates it again and continues',
      )
    }

    await setUpStream({...context, plan: {...plan, stream: {...plan.stream, purge: false}}})
    reporter.inform(`Stream ${stream} no longer existed, and was created again`)
  }

  for (const consumer of consumers) {
    if (await ifFound(consumerInfo(api, stream, consumer.name))) continue
    await createOwnConsumer(context, stream, consumer.name, consumer)
    reporter.inform(`Consumer ${consumer.name} no longer existed, and was created again`)
  }
}
