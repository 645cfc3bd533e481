import {integerOrZero} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {formatNumber} from '#core/output/human.ts'
import {type KindFacts, REQUEST_KINDS, type ServerQuestion} from './servers.ts'

/**
 * The options that select a part of a list. The first request has none, and later pages have
 * `offset`. Only the repeated request for the whole list has `limit`.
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
 * some entries and omit others, so such a list is requested again as a whole.
 *
 * @param data the response to the request for `page`
 */
export function planNextPage(question: ServerQuestion, data: Json, page: PageOptions): PageStep {
  const {kind} = question
  const {list, total}: KindFacts = REQUEST_KINDS[kind]
  if (list === undefined || total === undefined) return {isUsed: true}

  const entries = data[list]
  if (!isPaged(question) || !Array.isArray(entries)) return {isUsed: true}

  // A page can be empty because the total also counts filtered entries. An empty later page adds
  // nothing, but an empty list is a result.
  if (entries.length === 0) return {isUsed: page.offset === undefined}

  // This is the response to the request for the whole list.
  if (page.limit !== undefined) {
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
  return {isUsed: true, next: {offset: end}}
}

/** A request for one account or connection lists only that one, whatever the total is. */
const isPaged = ({kind, onePage, options = {}}: ServerQuestion): boolean =>
  !onePage && !(kind === 'JSZ' && 'account' in options) && !('cid' in options)

const isSorted = (accounts: ({id?: string} | null)[]): boolean =>
  accounts.every((account, i) => (accounts[i - 1]?.id ?? '') <= (account?.id ?? ''))
