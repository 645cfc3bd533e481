// A sample is the info of a stream and its consumers at one time. One sample may not tell whether
// a consumer is behind or messages are stuck, so `server doctor` compares it with a second one.

import {CliError} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {adviceCommand, formatCommands} from '#core/jetstream/health/advice.ts'
import {mayBeBehind} from '#core/jetstream/health/progress/behind.ts'
import {findPossiblySkipped} from '#core/jetstream/health/progress/missed.ts'
import {needsSecondSample} from '#core/jetstream/health/progress/problems.ts'
import {countBacklog, INTERVAL_MS, type Sample} from '#core/jetstream/health/progress/sample.ts'
import {isQuiet, mayBeStuck} from '#core/jetstream/health/progress/stuck.ts'
import {counted} from '#core/output/human.ts'
import {NOT_CHECKED, type Note} from '#core/output/layout/findings.ts'
import {mayBeTooLarge} from '#core/system-api/answer.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {findProblems, PROGRESS_CHECKS} from '../lint/catalog.ts'
import {createStreamFacts} from '../lint/setup.ts'
import {
  consumerTitle,
  formatStreamTitle,
  listDomainFlags,
  readSystem,
  type System,
  type SystemStream,
} from '../system/system.ts'

type ProgressCheckName = (typeof PROGRESS_CHECKS)[number]

/** Undefined for a stream without a leader, and for internal streams. */
const toSample = ({name, info, consumers}: SystemStream): Sample | undefined =>
  info && !name.startsWith('$') ? {info, consumers: [...consumers.values()]} : undefined

/** Streams of different domains can have the same name and account. */
const toStreamId = ({account, name, info}: SystemStream): string =>
  JSON.stringify([account, name, info?.cluster?.name, info?.created])

/**
 * Asks running servers a second time if a consumer may be behind or messages may be stuck, and
 * updates the problems of those streams.
 */
export async function addSecondSample(system: System, servers: Servers, checks: string[]) {
  if (!PROGRESS_CHECKS.some((check) => checks.includes(check))) return
  const suspects = system.streams.filter((stream) => {
    const sample = toSample(stream)
    return sample && needsSecondSample(sample)
  })
  if (suspects.length === 0 || system.faults.some(mayBeTooLarge)) return

  await delay(INTERVAL_MS)
  const later = await readSamplesById(servers, system.servers.length)
  for (const stream of suspects) {
    const sample = later.get(toStreamId(stream))
    if (!sample) continue

    const observation = {...sample, earlier: toSample(stream)}
    const facts = createStreamFacts(sample.info, sample.consumers, {observation})
    stream.problems = [
      ...stream.problems.filter(({check}) => !PROGRESS_CHECKS.some((own) => own === check)),
      ...findProblems(facts, [...PROGRESS_CHECKS]),
    ]
    stream.hasTwoSamples = true
  }
}

/** @param expect the number of servers that answered before; the others are not waited for */
async function readSamplesById(servers: Servers, expect: number) {
  const {streams} = await readSystem(async (question, read) => {
    try {
      if (question.kind === 'JSZ') await servers.ask({...question, expect}, read)
    } catch (error) {
      // `listUndecided` reports the streams that stay without a second sample.
      if (!(error instanceof CliError)) throw error
    }
    return []
  })
  return new Map(streams.map((stream) => [toStreamId(stream), toSample(stream)]))
}

/** Notes on problems that are possible, but that the samples do not prove. */
export const listUndecided = (system: System, checks: string[]) => [
  ...(checks.includes('skipped') ? system.streams.flatMap(listPossibleLosses) : []),
  ...listSampledOnce(system, checks),
]

function listPossibleLosses(stream: SystemStream) {
  const sample = toSample(stream)
  return (sample ? findPossiblySkipped(sample) : []).map(({consumer, evidence}) => ({
    check: 'skipped' as const,
    object: consumerTitle(stream, consumer),
    evidence,
    command: formatCommands(
      [adviceCommand('consumer', 'info', [stream.name, consumer])],
      listDomainFlags(stream),
    ),
  }))
}

/** Says which consumers and work queues could not be judged, because there is only one sample. */
function listSampledOnce({streams}: System, checks: string[]) {
  const notes: (Note & {check: ProgressCheckName; command: string})[] = []
  const add = (check: ProgressCheckName, object: string, state: string) => {
    const evidence = `${NOT_CHECKED}: ${state}, and there is no second sample to compare with`
    if (checks.includes(check)) notes.push({check, object, evidence, command: 'nats lint'})
  }

  for (const stream of streams) {
    const sample = toSample(stream)
    if (!sample || stream.hasTwoSamples) continue

    for (const consumer of sample.consumers) {
      const isReported = stream.problems.some(
        (problem) => problem.check === 'behind' && problem.consumer === consumer.name,
      )
      if (isReported || !mayBeBehind(sample, consumer)) continue
      const backlog = counted(countBacklog(consumer), 'unprocessed message')
      add('behind', consumerTitle(stream, consumer.name), `it has ${backlog}`)
    }
    if (mayBeStuck(sample) && !isQuiet(sample) && sample.consumers.length > 0) {
      add('stuck-messages', formatStreamTitle(stream), 'it is busy')
    }
  }
  return notes
}
