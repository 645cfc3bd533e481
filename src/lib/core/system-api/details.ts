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

/*
 * A page of accounts or connections has no limit on their consumers or subscriptions. So we first
 * ask for an outline, which only counts these details, and then for parts that fit `max_payload`.
 */

type DetailedList = {
  list: string
  /** The options that ask for details. */
  options: string[]
  /** What these options imply. */
  implied?: object
  /** The field that identifies an entry, and the option that selects one by it. */
  key: string
  selector: string
  /** A generous estimate of the compressed details of an entry, in bytes. */
  estimate(entry: Json): number
}

const CONSUMER_BYTES = 200
const SUBSCRIPTION_BYTES = 40

const LISTS: {[kind in EndpointKind]?: DetailedList} = {
  JSZ: {
    list: REQUEST_KINDS.JSZ.list,
    options: ['consumer'],
    implied: {accounts: true, streams: true},
    key: 'id',
    selector: 'account',
    estimate: ({stream_detail}) =>
      fitToModel(stream_detail, [{state: {consumer_count: 0}}]).reduce(
        (sum, {state}) => sum + CONSUMER_BYTES * Number(state.consumer_count),
        0,
      ),
  },
  CONNZ: {
    list: REQUEST_KINDS.CONNZ.list,
    options: ['subscriptions', 'subscriptions_detail'],
    key: 'cid',
    selector: 'cid',
    estimate: ({subscriptions}) => SUBSCRIPTION_BYTES * Number(fitToModel(subscriptions, 0)),
  },
}

/** Entries that follow each other, with the index of the first and their estimated bytes. */
type Part = {start: number; entries: [Json, ...Json[]]; size: number}

/** Sends one request with these options to the server of the outline. */
type Ask = (options: object) => Promise<ServerResponse | AnswerFault>

/** Reads the responses to one question in two steps. */
export class Details {
  /** The question without details. */
  readonly outline: ServerQuestion
  private readonly question: ServerQuestion
  private readonly facts: DetailedList
  private readonly maxPayload: number
  private readonly lost: Set<string>

  /**
   * @param lost remembers the entries that were too large, for commands that ask repeatedly
   * @returns undefined if the question has no details, or is about one entry
   */
  static of(nc: NatsConnection, question: ServerQuestion, lost: Set<string>): Details | undefined {
    const facts = LISTS[question.kind]
    const options: Json = {...question.options}
    if (!facts?.options.some((name) => options[name]) || options[facts.selector]) return undefined
    return new Details(question, facts, getServerInfo(nc).max_payload, lost)
  }

  private constructor(
    question: ServerQuestion,
    facts: DetailedList,
    maxPayload: number,
    lost: Set<string>,
  ) {
    const options: Json = {...question.options, ...facts.implied}
    for (const name of facts.options) delete options[name]
    this.outline = {...question, options}
    this.question = question
    this.facts = facts
    this.maxPayload = maxPayload
    this.lost = lost
  }

  /** Turns a page of the outline into the response that the server would have sent at once. */
  async add(
    outline: ServerResponse,
    page: PageOptions,
    ask: Ask,
  ): Promise<ServerResponse | AnswerFault> {
    const {server, data} = outline
    const parts = this.split(this.listEntries(outline))
    if (parts.every(({size}) => size === 0)) return outline

    const oversized = parts
      .filter(({size}) => size > this.maxPayload)
      .map(({entries}) => `${server.id} ${this.question.kind} ${entries[0][this.facts.key]}`)
    if (oversized.some((entry) => this.lost.has(entry))) {
      return {server: server.name, problem: MAY_BE_TOO_LARGE}
    }

    const options = {...this.question.options, ...page}
    const read = await (parts.length === 1 ? ask(options) : this.readParts(parts, options, ask))
    if (Array.isArray(read)) {
      const whole = {...data, [this.facts.list]: read}
      const text = toJson({...(parseJson(outline.text) as Json), data: whole})
      return {...outline, data: whole, text}
    }

    if (isFault(read) && mayBeTooLarge(read)) {
      for (const entry of oversized) this.lost.add(entry)
    }
    return read
  }

  private listEntries({data}: ServerResponse): Json[] {
    return fitToModel(data[this.facts.list], [{}])
  }

  private split(entries: Json[]): Part[] {
    // Older servers sort accounts only if there is an offset.
    const byId = (a: Json, b: Json) => (String(a.id) < String(b.id) ? -1 : 1)
    const sorted = this.question.kind === 'JSZ' ? entries.toSorted(byId) : entries

    const parts: Part[] = []
    for (const [start, entry] of sorted.entries()) {
      const size = this.facts.estimate(entry)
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

  private async readParts(
    parts: Part[],
    options: PageOptions,
    ask: Ask,
  ): Promise<Json[] | AnswerFault> {
    const {key, selector} = this.facts
    const found = new Map<unknown, Json>()
    const wanted = parts.flatMap(({entries}) => entries)

    function* listRequests() {
      for (const {start, entries} of parts) {
        // Without an offset, older servers would return any accounts.
        const first = Math.max(1, start)
        const limit = start + entries.length - first
        if (entries.length > 1) yield {offset: (options.offset ?? 0) + first, limit}
      }
      // This also finds the entries that have moved in the list since the outline.
      for (const entry of wanted) {
        if (!found.has(entry[key])) yield {offset: 0, limit: 1, [selector]: entry[key]}
      }
    }

    for (const request of listRequests()) {
      const answer = await ask({...options, ...request})
      if (isFault(answer)) return answer
      for (const entry of this.listEntries(answer)) found.set(entry[key], entry)
    }
    // An entry that is gone has no details any more.
    return wanted.map((entry) => found.get(entry[key]) ?? entry)
  }
}
