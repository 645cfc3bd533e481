// Lists the subjects of a stream. The server puts up to 100,000 of them into a response, or page,
// which can be too large. A request cannot limit them, but only skip the first ones with an offset.
// So a list of unknown size is read in growing samples, each of which has the last subjects of the
// list. A sample shows whether the whole list would fit into a response.
//
// For each request the server sorts all matching subjects, while the API requests of all accounts
// may wait. So pages are requested one at a time, and again only if they were lost: after a
// reconnect or a leader change, and in a cluster also once if a page is overdue.

import {ifSuccessful} from '#core/base/if-successful.ts'
import {type Integer, integerOrZero, plus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {hasWildcard, MAX_SUBJECT_LENGTH} from '#core/message/subject.ts'
import type {JetStreamApi} from './api.ts'
import {checkName} from './name.ts'
import {collectPages} from './pages.ts'
import {REPEAT_MS} from './repeat.ts'
import {fitsResponse, getResponseLimit, mayCrossLeaf, requestLarge} from './response-size.ts'
import {requestDetails} from './stream-details.ts'
import {toStreamSummary} from './stream-state.ts'
import {isFromLeader, type LeaderInfo, readStreamInfo, type StreamInfo} from './streams.ts'

/** With this offset, the server counts the subjects and lists none. */
const COUNT_ONLY_OFFSET = 2 ** 31 - 1
/** Each sample has this many times the subjects of the one before. */
const SAMPLE_GROWTH = 4
/** How much longer than those of a sample the other subjects are assumed to be. */
const LENGTH_MARGIN = 1.5
/** About twice the time that a server needs to sort its subjects. */
const LIST_MS_PER_SUBJECT = 0.005

export type Subject = {name: string; messages: Integer}

/** A name, or the information about the stream, which can save a request. */
export type StreamNameOrInfo = string | StreamInfo

export type SubjectList = {
  info: LeaderInfo
  /** The number of subjects that match the filter. */
  total: number
  /** All of them, or undefined if the list may be too large for a response. */
  subjects?: Subject[]
}

/** A response: `subjects` has those from the offset on, and `total` counts all. */
type Page = Required<SubjectList>

export const sumMessages = (subjects: Subject[]): Integer =>
  subjects.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)

/** For information that was requested with `subjects_filter`. */
export const countMessagesOfFilter = ({state}: LeaderInfo): Integer =>
  Object.values(state.subjects ?? {})
    .map(integerOrZero)
    .reduce(plus, 0)

/**
 * Lists the subjects of a stream, unless the response may be above `max_payload`. `subjects.ts` has
 * other ways for that case.
 */
export async function requestSubjectsIfSmall(
  api: JetStreamApi,
  stream: StreamNameOrInfo,
  filter = '>',
): Promise<SubjectList> {
  const listAll = () => requestAllPages((offset) => requestPage(api, stream, filter, offset))
  if (!hasWildcard(filter)) return listAll()
  if (typeof stream !== 'string' && isListCertainToFit(api, stream)) return listAll()

  let page = parsePage(await requestPage(api, stream, filter, COUNT_ONLY_OFFSET))
  // The count is enough if no subject matches, or if the server has listed them despite the offset.
  if (page.total <= page.subjects.length) return page
  if (isListCertainToFit(api, page.info)) return listAll()

  // No matching subject is shorter than the filter.
  const minSize = page.total * `"${filter}":1,`.length
  if (!fitsResponse(api, minSize)) return withoutSubjects(page)

  // The first sample fits whatever the length of its subjects is.
  const firstSampleSize = Math.ceil(getResponseLimit(api) / MAX_SUBJECT_LENGTH)
  for (let sampleSize = firstSampleSize; ; sampleSize *= SAMPLE_GROWTH) {
    const offset = Math.max(0, page.total - sampleSize)
    page = parsePage(await requestPageOfUnknownSize(api, page.info, filter, offset))
    if (offset === 0 && page.subjects.length >= page.total) return page
    // A sample from offset 0 that lacks subjects is only the first of several pages.
    const needsSeveralPages = offset === 0
    if (needsSeveralPages || !fitsResponse(api, estimateSize(page))) return withoutSubjects(page)
  }
}

const withoutSubjects = ({info, total}: Page): SubjectList => ({info, total})

/** The number of subjects that match a filter; undefined if a replica without a leader answers. */
export async function countSubjects(api: JetStreamApi, stream: string, filter: string) {
  const answer = await requestPageOnce(api, stream, filter, COUNT_ONLY_OFFSET)
  return isFromLeader(readStreamInfo(answer)) ? parsePage(answer).total : undefined
}

/**
 * Lists the subjects whatever their size is.
 *
 * @throws as requestLarge
 */
export async function requestAllSubjects(
  api: JetStreamApi,
  info: StreamInfo,
  filter: string,
): Promise<Subject[]> {
  return (await requestAllPages((offset) => requestPageOfUnknownSize(api, info, filter, offset)))
    .subjects
}

/** The information in the result is that of the first page. */
async function requestAllPages(request: (offset: number) => Promise<Json>): Promise<Page> {
  let firstPageInfo!: LeaderInfo
  const fetch = async (offset: number) => {
    const answer = await request(offset)
    const page = parsePage(answer)
    if (offset === 0) firstPageInfo = page.info
    return {total: page.total, limit: answer.limit, offset, subjects: page.subjects}
  }
  const pagesAtOnce = 1
  const {items} = await collectPages<Subject>(fetch, 'subjects', pagesAtOnce)
  return {info: firstPageInfo, total: items.length, subjects: items}
}

/** Through a leaf node the request is not repeated, because each response could disconnect it. */
function requestPageOfUnknownSize(
  api: JetStreamApi,
  info: StreamInfo,
  filter: string,
  offset: number,
): Promise<Json> {
  const {name} = info.config
  const subject = `STREAM.INFO.${name}`
  const payload = {offset, subjects_filter: filter}
  return mayCrossLeaf(api, toStreamSummary(info))
    ? requestDetails(api, name, () => requestLarge(api, subject, payload, 'select fewer subjects'))
    : requestPage(api, info, filter, offset)
}

/** `bytes` includes the subject of each message, so the list is no larger than that. */
const isListCertainToFit = (api: JetStreamApi, {state}: StreamInfo): boolean =>
  fitsResponse(api, state.bytes) ||
  fitsResponse(api, Number(state.num_subjects) * MAX_SUBJECT_LENGTH)

/** The bytes of the whole list, going by a part of it. */
function estimateSize({total, subjects}: Page): number {
  const entries = subjects.map(({name, messages}) => `"${name}":${messages},`)
  const size = Buffer.byteLength(entries.join(''))
  const average = size / Math.max(1, subjects.length)
  return size + (total - subjects.length) * average * LENGTH_MARGIN
}

const toName = (stream: StreamNameOrInfo) =>
  typeof stream === 'string' ? stream : stream.config.name

const requestPage = (api: JetStreamApi, stream: StreamNameOrInfo, filter: string, offset: number) =>
  requestDetails(api, toName(stream), () => requestPageOnce(api, stream, filter, offset))

/** Any replica can answer. */
function requestPageOnce(
  api: JetStreamApi,
  stream: StreamNameOrInfo,
  filter: string,
  offset: number,
) {
  const name = toName(stream)
  checkName('stream', name)
  const subject = `STREAM.INFO.${name}`
  const knownInfo = typeof stream === 'string' ? undefined : stream
  const canRepeat = hasWildcard(filter) ? createLostResponseCheck(api, subject, knownInfo) : true
  return api.request(subject, {offset, subjects_filter: filter}, api.timeout, canRepeat)
}

/**
 * Returns a function that says whether the response with a list was lost, or is only slow. To find
 * out, it requests the stream without subjects, which is cheap. The response counts as lost if the
 * stream has a new leader, or answers again after a failed call. A quick restart of its server
 * shows neither, so an overdue response counts as lost too, unless a loss was already reported.
 */
function createLostResponseCheck(api: JetStreamApi, subject: string, knownInfo?: StreamInfo) {
  const identifyLeader = ({cluster}: StreamInfo) => `${cluster?.leader} ${cluster?.leader_since}`
  const start = performance.now()
  /** Undefined if it is not known, or the last check got no response. Any leader is then new. */
  let lastLeader = knownInfo && identifyLeader(knownInfo)
  let hasReportedLoss = false

  return async (): Promise<boolean> => {
    // Without a cluster or a leaf node, a response is only lost together with the connection.
    if (!api.connection.info?.cluster && !mayCrossLeaf(api)) return false

    const leaderBefore = lastLeader
    const canRepeat = false
    const info = await ifSuccessful(
      api.request(subject, undefined, REPEAT_MS, canRepeat).then(readStreamInfo),
    )
    lastLeader = info && identifyLeader(info)
    if (!info) return false

    const expectedMs = Number(info.state.num_subjects ?? 0) * LIST_MS_PER_SUBJECT
    const isOverdue = performance.now() - start > expectedMs
    const hasNewLeader = lastLeader !== leaderBefore
    const isLost = hasNewLeader || (isOverdue && !hasReportedLoss)
    hasReportedLoss ||= isLost
    return isLost
  }
}

/** @param answer of a leader */
function parsePage(answer: Json): Page {
  const info = readStreamInfo(answer) as LeaderInfo
  const subjects = Object.entries(info.state.subjects ?? {}).map(([name, messages]) => ({
    name,
    messages: integerOrZero(messages),
  }))
  return {info, total: Number(integerOrZero(answer.total)) || subjects.length, subjects}
}
