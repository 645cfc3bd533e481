// A page of a response has a limited number of entries: accounts for JSZ, or connections for CONNZ.
// But their details, which are consumers or subscriptions, have no limit, and a response above
// `max_payload` closes a leaf node connection on its way. So we first ask for an outline: the same
// page, in which the details are only counted. Then we fetch the entries in parts that fit.

import type {NatsConnection} from '@nats-io/nats-core'
import {type Json, parseJson, toJson} from '#core/base/json.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {
  type AnswerFault,
  isFault,
  MAY_BE_TOO_LARGE,
  mayBeTooLarge,
  type ServerResponse,
} from './answer.ts'
import {fitToModel} from './conform.ts'
import type {PageOptions} from './paging.ts'
import {type EndpointKind, REQUEST_KINDS, type ServerQuestion} from './servers.ts'

/** How to request the entries of one kind of response, with and without their details. */
type DetailedList = {
  /** The field of the response that has the list. */
  listField: string
  /** The options of a request that ask for details. */
  detailOptions: string[]
  /** The server turns these on with `detailOptions`. The outline must ask for them itself. */
  impliedOptions?: object
  /** The field that identifies an entry, and the option that selects one by it. */
  idField: string
  idOption: string
  /** A generous estimate of the compressed details of an entry, in bytes. */
  estimateBytes(entry: Json): number
}

const CONSUMER_BYTES = 200
const SUBSCRIPTION_BYTES = 40

const LISTS: {[kind in EndpointKind]?: DetailedList} = {
  JSZ: {
    listField: REQUEST_KINDS.JSZ.list,
    detailOptions: ['consumer'],
    impliedOptions: {accounts: true, streams: true},
    idField: 'id',
    idOption: 'account',
    estimateBytes: ({stream_detail}) =>
      fitToModel(stream_detail, [{state: {consumer_count: 0}}]).reduce(
        (sum, {state}) => sum + CONSUMER_BYTES * Number(state.consumer_count),
        0,
      ),
  },
  CONNZ: {
    listField: REQUEST_KINDS.CONNZ.list,
    detailOptions: ['subscriptions', 'subscriptions_detail'],
    idField: 'cid',
    idOption: 'cid',
    estimateBytes: ({subscriptions}) => SUBSCRIPTION_BYTES * Number(fitToModel(subscriptions, 0)),
  },
}

/** Consecutive entries, with the index of the first in its page, and their estimated bytes. */
type Part = {start: number; entries: [Json, ...Json[]]; size: number}

/** Sends one request with these options to the server of the outline. */
type Ask = (options: object) => Promise<ServerResponse | AnswerFault>

/** Splits a question into an outline and requests for its details. */
export class DetailReader {
  /** The question without details. */
  readonly outlineQuestion: ServerQuestion
  private readonly question: ServerQuestion
  private readonly detailedList: DetailedList
  private readonly maxPayload: number
  private readonly tooLargeEntries: Set<string>

  /**
   * @param tooLargeEntries the entries whose details were too large to arrive, as `SERVER KIND ID`.
   *   Such entries are added to the set, and are not requested again, because each attempt can
   *   disconnect a leaf node. A command that asks repeatedly passes the same set each time.
   * @returns undefined if the question has no details, or is about one entry
   */
  static createIfNeeded(
    nc: NatsConnection,
    question: ServerQuestion,
    tooLargeEntries: Set<string>,
  ): DetailReader | undefined {
    const detailedList = LISTS[question.kind]
    const options: Json = {...question.options}
    if (!detailedList?.detailOptions.some((name) => options[name])) return undefined
    if (options[detailedList.idOption]) return undefined
    return new DetailReader(question, detailedList, getServerInfo(nc).max_payload, tooLargeEntries)
  }

  private constructor(
    question: ServerQuestion,
    detailedList: DetailedList,
    maxPayload: number,
    tooLargeEntries: Set<string>,
  ) {
    const options: Json = {...question.options, ...detailedList.impliedOptions}
    for (const name of detailedList.detailOptions) delete options[name]
    this.outlineQuestion = {...question, options}
    this.question = question
    this.detailedList = detailedList
    this.maxPayload = maxPayload
    this.tooLargeEntries = tooLargeEntries
  }

  /** Turns a page of the outline into the response that the server would have sent at once. */
  async fetchDetails(
    outline: ServerResponse,
    page: PageOptions,
    ask: Ask,
  ): Promise<ServerResponse | AnswerFault> {
    const {server, data} = outline
    const {idField, listField} = this.detailedList
    const parts = this.splitIntoParts(this.listEntries(outline))
    if (parts.every(({size}) => size === 0)) return outline

    // A part above the limit has only one entry. It is still tried, as its size is an estimate.
    const oversizedEntries = parts
      .filter(({size}) => size > this.maxPayload)
      .map(({entries}) => `${server.id} ${this.question.kind} ${entries[0][idField]}`)
    if (oversizedEntries.some((entry) => this.tooLargeEntries.has(entry))) {
      return {server: server.name, problem: MAY_BE_TOO_LARGE}
    }

    const pageRequest = {...this.question.options, ...page}
    const fitsOneResponse = parts.length === 1
    const result = await (fitsOneResponse
      ? ask(pageRequest)
      : this.readParts(parts, pageRequest, ask))
    if (Array.isArray(result)) {
      // `readParts` has returned the entries with their details, to replace those of the outline.
      const whole = {...data, [listField]: result}
      const text = toJson({...(parseJson(outline.text) as Json), data: whole})
      return {...outline, data: whole, text}
    }

    if (isFault(result) && mayBeTooLarge(result)) {
      for (const entry of oversizedEntries) this.tooLargeEntries.add(entry)
    }
    return result
  }

  private listEntries({data}: ServerResponse): Json[] {
    return fitToModel(data[this.detailedList.listField], [{}])
  }

  private splitIntoParts(entries: Json[]): Part[] {
    // Older servers sort accounts only if there is an offset.
    const byId = (a: Json, b: Json) => (String(a.id) < String(b.id) ? -1 : 1)
    const sorted = this.question.kind === 'JSZ' ? entries.toSorted(byId) : entries

    const parts: Part[] = []
    for (const [start, entry] of sorted.entries()) {
      const size = this.detailedList.estimateBytes(entry)
      const last = parts.at(-1)
      if (last && last.size + size <= this.maxPayload) {
        last.entries.push(entry)
        last.size += size
      } else {
        parts.push({start, entries: [entry], size})
      }
    }
    return parts
  }

  /** Returns the entries of all parts with their details, in the order of the parts. */
  private async readParts(
    parts: Part[],
    options: PageOptions,
    ask: Ask,
  ): Promise<Json[] | AnswerFault> {
    const {idField, idOption} = this.detailedList
    const found = new Map<unknown, Json>()
    const wanted = parts.flatMap(({entries}) => entries)
    const addToFound = (answer: ServerResponse) => {
      for (const entry of this.listEntries(answer)) found.set(entry[idField], entry)
    }

    // Parts with several entries are requested by their position in the list.
    for (const {start, entries} of parts.filter(({entries}) => entries.length > 1)) {
      // With the offset 0, older servers would return any accounts. So the first entry is left out.
      const first = Math.max(1, start)
      const limit = start + entries.length - first
      const answer = await ask({...options, offset: (options.offset ?? 0) + first, limit})
      if (isFault(answer)) return answer
      addToFound(answer)
    }

    // All other entries are requested by their id, also those that have moved since the outline.
    for (const {[idField]: id} of wanted) {
      if (found.has(id)) continue
      const answer = await ask({...options, offset: 0, limit: 1, [idOption]: id})
      if (isFault(answer)) return answer
      addToFound(answer)
    }

    // An entry that is gone has no details any more.
    return wanted.map((entry) => found.get(entry[idField]) ?? entry)
  }
}
