import type {Json} from '#core/base/json.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {ServerQuestion} from '#core/system-api/servers.ts'

const PAGE = {
  num_subscriptions: 0,
  subscriptions_list: [{account: '', cid: 0, sid: '', subject: ''}],
}

/**
 * Pages through the subscriptions of a server or an account. `total` cannot be used for that,
 * because on 2.9 and 2.10 it is the length of the page.
 */
export class SubscriptionPages {
  private readonly size: number
  private readonly account?: string
  private readonly seen = new Set<string>()
  private offset = 0
  private hasMore = true

  constructor(size: number, account?: string) {
    this.size = size
    this.account = account
  }

  /** Servers list subscriptions in another order each time, so each repeated one hides another. */
  get repeated(): number {
    return this.offset - this.seen.size
  }

  /** The request for the next page; undefined after the last page, or one without an answer. */
  next(): ServerQuestion | undefined {
    if (!this.hasMore) return undefined

    this.hasMore = false
    const {account, offset, size: limit} = this
    return {kind: 'SUBSZ', onePage: true, options: {account, subscriptions: true, offset, limit}}
  }

  /**
   * Takes the answer to the last request, and so lets `next` continue if there are more pages.
   *
   * @returns false for an empty page after the end of the list
   */
  add(data: Json): boolean {
    const {num_subscriptions: all, subscriptions_list: list} = fitToModel(data, PAGE)
    const isFirst = this.offset === 0
    for (const {account, cid, sid, subject} of list) {
      this.seen.add(`${account} ${cid} ${sid} ${subject}`)
    }

    this.offset += list.length
    this.hasMore = list.length === this.size && this.offset < all
    return isFirst || list.length > 0
  }
}
