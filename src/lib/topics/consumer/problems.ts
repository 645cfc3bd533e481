// For --unhealthy. Some problems show in the state of a consumer alone (`consumerProblems`). Those
// of its progress through the stream need a sample, which is the state of the stream and of its
// consumers at one time. `observeStreams` requests details for each sample, and for some streams
// waits and takes a second one.
import {CliError} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {ConsumerInfo, ListedConsumer} from '#core/jetstream/api/consumers.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {consumerProblems} from '#core/jetstream/health/consumer.ts'
import {observeStreams} from '#core/jetstream/health/progress/observe.ts'
import {findProgressProblems} from '#core/jetstream/health/progress/problems.ts'
import {createSample} from '#core/jetstream/health/progress/sample.ts'
import {shortList} from '#core/output/human.ts'
import {forwardTo, type Reporter, toWarning} from '#core/output/reporter.ts'

/**
 * Adds their problems to the consumers of a stream, or of all streams.
 *
 * @returns also lines for stderr: problems of no single consumer, and checks that failed
 */
export async function addProblems(
  api: JetStreamApi,
  stream: string | undefined,
  found: {consumers: ListedConsumer[]; streams: StreamInfo[]},
) {
  const warnings: string[] = []
  // Whatever is reported to this reporter is collected, and becomes a warning in `notices`.
  const reporter = forwardTo(({text}) => warnings.push(text))
  const streams = stream === undefined ? found.streams : await readStream(api, stream, reporter)

  const byStream = new Map<string, ConsumerInfo[]>(streams.map(({config}) => [config.name, []]))
  for (const consumer of found.consumers.filter(isOnline)) {
    byStream.get(consumer.stream_name)?.push(consumer)
  }
  const samples = streams.map((info) => createSample(info, byStream.get(info.config.name) ?? []))
  const observations = await observeStreams(api, samples, reporter)

  const progressProblemsByStream = new Map(
    observations.map((observation) => [
      observation.info.config.name,
      findProgressProblems(observation),
    ]),
  )
  for (const [name, problems] of progressProblemsByStream) {
    for (const {consumer, evidence} of problems) {
      if (!consumer) warnings.push(`${name} ${evidence}`)
    }
  }

  const consumers = found.consumers.map((info) => {
    const progressProblems = (progressProblemsByStream.get(info.stream_name) ?? [])
      .filter(({consumer}) => consumer === info.name)
      .map(({check, severity, evidence}) => ({check, severity, evidence}))
    return {...info, problems: [...consumerProblems(info), ...progressProblems]}
  })

  const notices = shortList(warnings).map(toWarning)
  if (progressProblemsByStream.values().some((problems) => problems.length > 0)) {
    notices.push({text: 'Run `nats lint` to see what to do.'})
  }
  return {consumers, notices}
}

/** A user may be permitted to list the consumers of a stream, and nothing else. */
async function readStream(api: JetStreamApi, name: string, reporter: Reporter) {
  try {
    return [await infoFromAnyReplica(api.asOptional, name)]
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    reporter.inform(`cannot check the backlog of ${name}: ${error.message}`)
    return []
  }
}
