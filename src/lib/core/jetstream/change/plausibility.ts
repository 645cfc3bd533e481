// Settings that servers accept, but that can hardly be meant. `add`, `edit`, `copy`, `apply` and
// `lint` warn about them.

import {findSimilarIgnoringCase} from '#core/base/flag-words.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {formatNanoseconds, NS_PER_MS, NS_PER_SECOND} from '#core/base/units.ts'
import {hasWildcard, overlap} from '#core/message/subject.ts'
import {describeUnlikelySubject, guessSubjects} from '#core/message/unlikely-subject.ts'
import {goDuration, shortList} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ConsumerConfig, listFilters} from '../api/consumers.ts'
import {listStoredSubjects, type StreamConfig, streamSettings} from '../api/streams.ts'
import {CONSUMER_FIELDS} from '../config/consumer-fields.ts'
import type {Fields} from '../config/fields.ts'
import {STREAM_FIELDS} from '../config/stream-fields.ts'

export type UnlikelySetting = {
  field: string
  text: string
  /** The flag and the value that were probably meant. */
  correction?: string[]
}

export function findUnlikelyInStream(config: StreamConfig): UnlikelySetting[] {
  const subjects = config.subjects ?? []
  const found = subjects
    .flatMap((subject) => describeUnlikelySubject(subject) ?? [])
    .map((text) => ({
      field: 'subjects',
      text,
      correction: toListFlag('--subjects', subjects.flatMap(guessSubjects)),
    }))

  // Servers shorten the duplicate window to the maximum age, which then gets the only warning.
  const isDerived = config.duplicate_window === config.max_age
  const withoutDerived = isDerived ? {...config, duplicate_window: 0} : config
  return [...found, ...findUnlikelyDurations(withoutDerived, STREAM_FIELDS)]
}

/** @param stream undefined if it is not known */
export function findUnlikelyInConsumer(
  config: ConsumerConfig,
  stream?: StreamConfig,
): UnlikelySetting[] {
  // Servers replace the ack wait with the first delay of a backoff, which gets the only warning.
  const withoutDerived = config.backoff?.length ? {...config, ack_wait: 0} : config
  return [
    ...findUnlikelyFilters(config, stream),
    ...findUnlikelyDurations(withoutDerived, CONSUMER_FIELDS),
  ]
}

/** Requests the stream of a consumer if it has a filter that is new. Never fails. */
export async function readStreamForFilters(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
  before: ConsumerConfig = {},
): Promise<StreamConfig | undefined> {
  const known = ['>', ...listFilters(before)]
  if (listFilters(config).every((filter) => known.includes(filter))) return undefined
  return (await ifSuccessful(streamSettings(api.asOptional, stream)))?.config
}

const MAX_SHOWN_SUBJECTS = 5

export function findUnlikelyFilters(
  config: ConsumerConfig,
  stream?: StreamConfig,
): UnlikelySetting[] {
  const filters = listFilters(config)
  const describe = (filter: string) => {
    // The stream has the same spelling, so the filter does match.
    if (listStoredSubjects(stream).includes(filter)) return undefined
    if (!matchesNoStoredSubject(filter, stream)) return describeUnlikelySubject(filter)

    const stored = shortList(listStoredSubjects(stream), MAX_SHOWN_SUBJECTS).join(', ')
    const meant = guessFilters(filter, stream).join(',')
    const question = meant && `; did you mean ${quote(meant)}?`
    return `filter ${quote(filter)} matches no subject of the stream (${stored})${question}`
  }
  return filters
    .flatMap((filter) => describe(filter) ?? [])
    .map((text) => ({field: 'filter_subjects', text, correction: correctFilters(filters, stream)}))
}

/** Whether a filter matches none of the subjects that a stream stores; false if that is unknown. */
export function matchesNoStoredSubject(filter: string, stream: StreamConfig | undefined): boolean {
  // These store other subjects than those of their configuration.
  if (!stream || stream.mirror?.name || stream.sources?.length || stream.subject_transform?.dest) {
    return false
  }
  return !listStoredSubjects(stream).some((subject) => overlap(filter, subject))
}

/** The flag with the filters that were probably meant; undefined if one of them is unclear. */
export function correctFilters(
  filters: string[],
  stream: StreamConfig | undefined,
): string[] | undefined {
  const guesses = filters.map((filter) => guessFilters(filter, stream))
  return guesses.some(({length}) => length === 0)
    ? undefined
    : toListFlag('--filter', guesses.flat())
}

function guessFilters(filter: string, stream: StreamConfig | undefined): string[] {
  const guesses = guessSubjects(filter)
  if (!guesses.some((guess) => matchesNoStoredSubject(guess, stream))) return guesses

  const candidates = listStoredSubjects(stream).map((subject) => fillWildcards(subject, filter))
  const similar = findSimilarIgnoringCase(filter, candidates)
  return similar ? [similar] : []
}

/** Replaces wildcards with the tokens of a filter: `jobs.*` and `job.mail` give `jobs.mail`. */
function fillWildcards(subject: string, filter: string): string {
  const wanted = filter.split('.')
  const fill = (token: string, i: number) => {
    if (token === '>') return wanted.slice(i).join('.') || token
    const own = wanted[i]
    return token === '*' && own && !hasWildcard(own) ? own : token
  }
  return subject.split('.').map(fill).join('.')
}

const toListFlag = (flag: string, subjects: string[]) =>
  subjects.length > 0 ? [flag, [...new Set(subjects)].join(',')] : undefined

function findUnlikelyDurations(config: Json, fields: Fields): UnlikelySetting[] {
  return Object.entries(fields).flatMap(([field, {kind, flag}]) => {
    // Of a list, only the first delay is checked: those after it may be computed, and so not round.
    const [value] = [config[field]].flat()
    if (typeof kind === 'object' && 'fields' in kind && isObject(value)) {
      return findUnlikelyDurations(value, kind.fields)
    }
    const isDuration = kind === 'duration' || kind === 'durations'
    if (!isDuration || typeof value !== 'number' || !seemsInOtherUnit(value)) return []

    const meant = guessDuration(value)
    const text = `${field} is only ${goDuration(value / NS_PER_MS)}, because ${value} is read as nanoseconds; did you mean "${meant}"?`
    return [{field, text, correction: flag ? [`--${flag}`, meant] : undefined}]
  })
}

const DAY_IN_SECONDS = 86_400

/** Whether a number is odd as nanoseconds, but usual as seconds or milliseconds. `500ms` is not. */
function seemsInOtherUnit(value: number): boolean {
  // Multiples of 100 ms are taken as they are.
  if (!Number.isInteger(value) || value <= 0 || value % (NS_PER_SECOND / 10) === 0) return false
  // Whole days in milliseconds: 604800000.
  if (value % (DAY_IN_SECONDS * 1000) === 0) return true
  // Below a second: anything shorter than 1 ms (30), or a round number that is not whole
  // milliseconds (3600000, which is 3.6 ms).
  return (
    value < NS_PER_SECOND && value % NS_PER_MS !== 0 && (value < NS_PER_MS || value % 100 === 0)
  )
}

/**
 * Multiples of 500 are taken as milliseconds (1500), and other numbers as seconds (3600). Whole
 * days in seconds (432000) stay seconds, unless they are also whole minutes in milliseconds
 * (86400000).
 */
function guessDuration(value: number): string {
  const isDaysInSeconds = value % DAY_IN_SECONDS === 0 && value % 60_000 !== 0
  const isSeconds = value % 500 !== 0 || isDaysInSeconds
  return formatNanoseconds(BigInt(value) * BigInt(isSeconds ? NS_PER_SECOND : NS_PER_MS))
}
