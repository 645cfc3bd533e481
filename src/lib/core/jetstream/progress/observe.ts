import {forEachConcurrently, mapConcurrently} from '../../base/concurrent.ts'
import {CliError} from '../../base/errors.ts'
import {plus} from '../../base/integers.ts'
import {delay} from '../../base/timer.ts'
import {findTtl} from '../../message/ttl.ts'
import {serverClock} from '../../output/human.ts'
import {isNotFound, type JetStreamApi} from '../api.ts'
import {listReachableConsumers} from '../consumers.ts'
import {getNextMessage} from '../read/get.ts'
import {streamInfo, streamSubjects} from '../streams.ts'
import {mayBeBehind} from './behind.ts'
import {needsSecondSample} from './problems.ts'
import {
  createSample,
  getFilters,
  INTERVAL_MS,
  type NextMessage,
  type Observation,
  type Sample,
} from './sample.ts'
import {countStuck} from './stuck.ts'

const CONCURRENCY = 16
/** Listing more subjects than this is too much work for a server. */
const MAX_SUBJECTS = 10_000
/** A view compares with a sample of about this age, which evens out bursts. */
const WINDOW_MS = 10_000

/**
 * Completes samples, in their order. Waits once, and only if some need a second sample.
 *
 * @param warn reports each stream whose second sample failed
 */
export async function observeStreams(
  api: JetStreamApi,
  samples: Sample[],
  warn: (text: string) => void,
): Promise<Observation[]> {
  const observations = await mapConcurrently(samples, CONCURRENCY, (one) => addDetails(api, one))
  if (!observations.some(needsSecondSample)) return observations

  await delay(INTERVAL_MS)
  return mapConcurrently(observations, CONCURRENCY, async (earlier) => {
    if (!needsSecondSample(earlier)) return earlier

    const {name} = earlier.info.config
    try {
      const info = await streamInfo(api, name)
      const {items} = await listReachableConsumers(api, name)
      return await addDetails(api, {...createSample(info, items), earlier})
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      if (!isNotFound(error)) warn(`cannot check the backlog of ${name}: ${error.message}`)
      return earlier
    }
  })
}

/** For views that read streams again and again: completes each sample with an earlier one. */
export function createObserver(api: JetStreamApi): (sample: Sample) => Promise<Observation> {
  const histories = new Map<string, Sample[]>()

  return (sample) => {
    const {name} = sample.info.config
    const measureDistance = (other: Sample) => serverClock(sample.info) - serverClock(other.info)
    const known = histories.get(name) ?? []
    const earlier =
      known.findLast((other) => measureDistance(other) >= WINDOW_MS) ??
      known.find((other) => measureDistance(other) >= INTERVAL_MS)

    const kept = earlier ? known.slice(known.indexOf(earlier)) : known
    histories.set(name, needsSecondSample(sample) ? [...kept, sample] : [])
    return addDetails(api, {...sample, earlier})
  }
}

/** Looks at the messages that may have a problem, without consuming them. */
async function addDetails(api: JetStreamApi, observation: Observation): Promise<Observation> {
  const {config, state} = observation.info
  const next = new Map<string, NextMessage>()
  const suspects = observation.consumers.filter((consumer) => mayBeBehind(observation, consumer))
  await forEachConcurrently(suspects, CONCURRENCY, async (consumer) => {
    const from = plus(consumer.delivered?.stream_seq ?? 0, 1)
    const message = await ifPossible(getNextMessage(api, config.name, getFilters(consumer), from))
    if (!message) return

    const ttl = config.allow_msg_ttl
      ? findTtl(Buffer.from(message.hdrs ?? '', 'base64'))
      : undefined
    next.set(consumer.name, {seq: message.seq, time: Date.parse(message.time), ttl})
  })

  const listsSubjects = countStuck(observation) > 0 && (state.num_subjects ?? 0) <= MAX_SUBJECTS
  const subjects = listsSubjects ? await ifPossible(streamSubjects(api, config.name)) : undefined
  return {...observation, next, subjects}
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
