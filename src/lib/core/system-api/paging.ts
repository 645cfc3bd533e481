import {integerOrZero} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {parseJson, toJson} from '#core/base/json.ts'
import {getPageOverlap} from '#core/base/limits.ts'
import {formatNumber} from '#core/output/human.ts'
import type {ServerResponse} from './answer.ts'
import {type AnswerFault, isFault} from './answer.ts'
import {type KindFacts, REQUEST_KINDS, type ServerQuestion} from './servers.ts'

/**
 * The options that select a part of a list. The first request has none, and later pages have both.
 * The repeated request for the whole list has only `limit`.
 */
export type PageOptions = {offset?: number; limit?: number}

/** What to do with a response. */
type PageStep = {
  /** False if the response is not a part of the result. */
  isUsed: boolean
  /** The next request; undefined after the last page. */
  next?: PageOptions
  /** Why the list is incomplete. */
  problem?: string
}

/** The longest list that is requested at once. For subscriptions this is about 10 MB. */
const MAX_ENTRIES = 100_000

export const isFirstPage = ({offset, limit}: PageOptions): boolean =>
  offset === undefined && limit === undefined

/**
 * Decides how to get the rest of a list. Pages of a list that the server does not sort would repeat
 * some entries and omit others, so such a list is requested again as a whole. So is the health of a
 * server that was too busy to check it.
 *
 * @param data the response to the request for `page`
 */
export function planNextPage(question: ServerQuestion, data: Json, page: PageOptions): PageStep {
  const {kind} = question
  if (kind === 'HEALTHZ' && isFirstPage(page) && mayHaveBeenBusy(data)) {
    // Servers ignore this offset. It only marks the second request.
    return {isUsed: false, next: {offset: 0}}
  }

  const {list, total}: KindFacts = REQUEST_KINDS[kind]
  if (list === undefined || total === undefined) return {isUsed: true}

  const entries = data[list]
  if (!isPaged(question) || !Array.isArray(entries)) return {isUsed: true}

  // A page can be empty because the total also counts filtered entries. An empty later page adds
  // nothing, but an empty list is a result.
  if (entries.length === 0) return {isUsed: page.offset === undefined}

  // This is the response to the request for the whole list.
  if (page.limit !== undefined && page.offset === undefined) {
    if (entries.length < page.limit) return {isUsed: true}
    return {isUsed: true, problem: `its list ends after ${formatNumber(page.limit)} entries`}
  }

  const end = (page.offset ?? 0) + entries.length
  // For subscriptions, 2.9 and 2.10 report the length of the page as the total. So a page that
  // reaches the limit is taken as a sign of more.
  const hasMore =
    kind === 'SUBSZ' ? end >= integerOrZero(data.limit) : end < integerOrZero(data[total])
  if (!hasMore) return {isUsed: true}

  // Only the order by ID stays the same between two requests.
  const isReordered =
    kind === 'CONNZ' && ((question.options as Json | undefined)?.sort ?? 'cid') !== 'cid'
  // Older servers sort accounts only if there is an offset, so their first page can be unsorted.
  const isUnsorted =
    kind === 'SUBSZ' || isReordered || (kind === 'JSZ' && isFirstPage(page) && !isSorted(entries))
  if (isUnsorted) return {isUsed: false, next: {limit: MAX_ENTRIES}}

  // The limit leaves as many new entries as the first page had.
  const overlap = getPageOverlap(entries.length)
  const limit = page.limit ?? entries.length + overlap
  return {isUsed: true, next: {offset: end - overlap, limit}}
}

/** A server allows itself 1 ms to check its listeners, which a busy one can miss. */
const mayHaveBeenBusy = (health: Json): boolean =>
  toJson(health).includes('failed to be ready for connections after 1ms')

/** The field that identifies an entry of a list whose pages overlap. */
const ID_FIELDS: {[kind: string]: string} = {CONNZ: 'cid', JSZ: 'id'}

/** Returns a function that removes from a page the entries that its server has sent before. */
export function createRepeatFilter({kind}: ServerQuestion) {
  const {list}: KindFacts = REQUEST_KINDS[kind]
  const idField = ID_FIELDS[kind]
  const seenByServer = new Map<string, Set<unknown>>()

  return <Answer extends ServerResponse | AnswerFault>(answer: Answer): Answer => {
    if (isFault(answer)) return answer
    const entries = list && answer.data[list]
    if (!idField || !Array.isArray(entries)) return answer

    const seen = seenByServer.getOrInsert(answer.server.id, new Set())
    const fresh = entries.filter((entry) => !seen.has(entry?.[idField]))
    for (const entry of fresh) seen.add(entry?.[idField])
    const repeated = entries.length - fresh.length
    if (repeated === 0) return answer

    const position = kind === 'CONNZ' && {
      num_connections: fresh.length,
      offset: Number(answer.data.offset) + repeated,
    }
    const data = {...answer.data, ...position, [list!]: fresh}
    return {
      ...answer,
      data,
      get text() {
        return toJson({...(parseJson(answer.text) as Json), data})
      },
    }
  }
}

/** A request for one account or connection lists only that one, whatever the total is. */
const isPaged = ({kind, onePage, options = {}}: ServerQuestion): boolean =>
  !onePage && !(kind === 'JSZ' && 'account' in options) && !('cid' in options)

const isSorted = (accounts: ({id?: string} | null)[]): boolean =>
  accounts.every((account, i) => (accounts[i - 1]?.id ?? '') <= (account?.id ?? ''))
