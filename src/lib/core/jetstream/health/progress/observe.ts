// A sample is the info of a stream and its consumers at one time. Where it suggests a problem, this
// file requests what confirms or refutes that: a second sample, the next message of a consumer, or
// the subjects of a work queue. A sample with these details is an observation.
import {
  createLimiter,
  forEachConcurrently,
  type Limiter,
  mapConcurrently,
} from '#core/base/concurrent.ts'
import {CliError} from '#core/base/errors.ts'
import {compareValues, type Integer, plus} from '#core/base/integers.ts'
import {CONCURRENCY, MAX_REQUESTED_BYTES} from '#core/base/limits.ts'
import {delay} from '#core/base/timer.ts'
import {findTtl} from '#core/message/ttl.ts'
import {serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../../api/api.ts'
import {isNotFound} from '../../api/api-error.ts'
import {createListingLimiter, listReachableConsumers} from '../../api/consumers.ts'
import {isOnline} from '../../api/offline.ts'
import {infoFromAnyReplica, type StreamInfo} from '../../api/streams.ts'
import {requestSubjectsIfSmall} from '../../api/subject-list.ts'
import {getMessage} from '../../read/get.ts'
import {mayBeBehind} from './behind.ts'
import {needsSecondSample} from './problems.ts'
import {
  createSample,
  getFilters,
  INTERVAL_MS,
  type NextMessage,
  type Sample,
  type StreamObservation,
} from './sample.ts'
import {countStuck} from './stuck.ts'

/** Listing more subjects than this is too much work for a server. */
const MAX_SUBJECTS = 10_000
/** A view compares with a sample of about this age, which evens out bursts. */
const WINDOW_MS = 10_000

/**
 * Makes an observation of each sample. Waits once, and only if some need a second sample.
 *
 * @param reporter reports each stream whose second sample failed
 */
export async function observeStreams(
  api: JetStreamApi,
  samples: Sample[],
  reporter: Reporter,
): Promise<StreamObservation[]> {
  const limiters = createLimiters()
  const observations = await mapConcurrently(samples, CONCURRENCY.requests, (one) =>
    addDetails(api, one, limiters),
  )
  if (!observations.some(needsSecondSample)) return observations

  await delay(INTERVAL_MS)
  const limitListing = createListingLimiter()
  return mapConcurrently(observations, CONCURRENCY.requests, async (earlier) => {
    if (!needsSecondSample(earlier)) return earlier

    const {name} = earlier.info.config
    try {
      const sample = await limitListing(() => takeSample(api, name), earlier.consumers.length)
      return await addDetails(api, {...sample, earlier}, limiters)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      if (!isNotFound(error)) {
        reporter.inform(`cannot check the backlog of ${name}: ${error.message}`)
      }
      return earlier
    }
  })
}

async function takeSample(api: JetStreamApi, stream: string): Promise<Sample> {
  const info = await infoFromAnyReplica(api, stream)
  const {items} = await listReachableConsumers(api, stream)
  return createSample(info, items.filter(isOnline))
}

/** For views that read streams again and again: an earlier sample replaces the wait for another. */
export function createObserver(api: JetStreamApi): (sample: Sample) => Promise<StreamObservation> {
  const histories = new Map<string, Sample[]>()
  const limiters = createLimiters()

  return (sample) => {
    const {name} = sample.info.config
    const msSince = (other: Sample) => serverClock(sample.info) - serverClock(other.info)
    const history = histories.get(name) ?? []
    // The newest sample that is WINDOW_MS old; until there is one, the oldest that is old enough.
    const earlier =
      history.findLast((other) => msSince(other) >= WINDOW_MS) ??
      history.find((other) => msSince(other) >= INTERVAL_MS)

    // Samples before `earlier` are never used again, and a stream that looks healthy needs none.
    const kept = earlier ? history.slice(history.indexOf(earlier)) : history
    histories.set(name, needsSecondSample(sample) ? [...kept, sample] : [])
    return addDetails(api, {...sample, earlier}, limiters)
  }
}

/** The limits that the requests of all streams share. Gets are also limited by their bytes. */
type Limiters = {messageGets: Limiter; subjectLists: Limiter}

const createLimiters = (): Limiters => ({
  messageGets: createLimiter(CONCURRENCY.requests, MAX_REQUESTED_BYTES),
  subjectLists: createLimiter(CONCURRENCY.scans),
})

/** Looks at the messages that may have a problem, without consuming them. */
async function addDetails(
  api: JetStreamApi,
  observation: StreamObservation,
  limiters: Limiters,
): Promise<StreamObservation> {
  const {state} = observation.info
  const findNext = createNextFinder(api.asOptional, observation.info, limiters.messageGets)
  const next = new Map<string, NextMessage>()
  const suspects = observation.consumers.filter((consumer) => mayBeBehind(observation, consumer))
  await forEachConcurrently(suspects, CONCURRENCY.requests, async (consumer) => {
    const from = plus(consumer.delivered?.stream_seq ?? 0, 1)
    const message = await ifPossible(findNext(getFilters(consumer), from))
    if (message) next.set(consumer.name, message)
  })

  // The subjects show which of the stuck messages no filter matches.
  const listsSubjects = countStuck(observation) > 0 && (state.num_subjects ?? 0) <= MAX_SUBJECTS
  const list = listsSubjects
    ? await ifPossible(
        limiters.subjectLists(() => requestSubjectsIfSmall(api.asOptional, observation.info)),
      )
    : undefined
  return {...observation, next, subjects: list?.subjects}
}

/**
 * Finds the first message on one of some subjects from a sequence on. Consumers often wait for the
 * same message, which is requested only once.
 */
function createNextFinder(api: JetStreamApi, {config, state}: StreamInfo, limiter: Limiter) {
  const averageSize = Math.ceil(Number(state.bytes) / Number(state.messages)) || 0
  const requests = new Map<string, Promise<NextMessage | undefined>>()

  const get = async (subject: string, seq: Integer) => {
    const message = await getMessage(api, config.name, {seq, next_by_subj: subject})
    if (!message) return undefined

    const ttl = config.allow_msg_ttl
      ? findTtl(Buffer.from(message.hdrs ?? '', 'base64'))
      : undefined
    return {seq: message.seq, time: Date.parse(message.time), ttl}
  }

  const getOnce = (subject: string, seq: Integer) => {
    const key = `${seq} ${subject}`
    return requests.getOrInsertComputed(key, () => limiter(() => get(subject, seq), averageSize))
  }

  return async (subjects: string[], seq: Integer): Promise<NextMessage | undefined> => {
    const wanted = subjects.length > 0 ? subjects : ['>']
    const found = await Promise.all(wanted.map((subject) => getOnce(subject, seq)))
    return found.filter((one) => one !== undefined).sort((a, b) => compareValues(a.seq, b.seq))[0]
  }
}

/** Without a detail, a finding gives an estimate and says so. */
async function ifPossible<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return undefined
  }
}
