// This file sends a question to running servers. NATS does not tell how many responses a request
// will get. So a `Broadcast` begins with a PING, which every server answers with its statistics.
// A server is "known" once it has answered the PING, and the statistics tell how many there are.
// - With few servers, one request goes to all of them.
// - With more than `CONCURRENCY.servers`, each gets a separate request, that many at a time.
// - Outside the system account, nobody answers the PING. One request goes to all servers, and it
//   ends when no response has arrived for some time.
// A server sends a long list in pages, and each further page needs another request.

import {createInbox, type Msg, type NatsConnection} from '@nats-io/nats-core'
import {createLimiter} from '#core/base/concurrent.ts'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {Setting} from '#core/connection/settings/settings.ts'
import {findMinWait, MIN_SILENCE_MS, SILENCE_FACTOR} from '#core/message/requester.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import {withAccountId} from './account-id.ts'
import {
  type AnswerFault,
  isFault,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerInfo,
  type ServerResponse,
} from './answer.ts'
import {Census} from './census.ts'
import {DetailReader} from './details.ts'
import {chooseHeaders, explainSilence, readResponse} from './large.ts'
import {createRepeatFilter, isFirstPage, type PageOptions, planNextPage} from './paging.ts'
import {requestById, requestByName, requestPagesById} from './requests.ts'
import {
  getRequestSubject,
  isSelected,
  noSuchServer,
  noSystemAccount,
  noUsableAnswer,
  REQUEST_KINDS,
  type RequestOutcome,
  type ServerQuestion,
  type ServerSelection,
  type Servers,
  withSelection,
} from './servers.ts'

const PING = '$SYS.REQ.SERVER.PING'
// The last token of a reply subject tells which request a response belongs to. It is one of the
// constants below, the id of a server for its separate request, or a number for a later page.
const PING_TOKEN = 'ping'
/** The request to all servers. */
const ALL_TOKEN = '0'

/** Receives a response, with the options that have selected its page. */
type PageReader = (answer: ServerResponse, page: PageOptions) => void

/** Sends requests to running servers. */
export class LiveServers implements Servers {
  private readonly nc: NatsConnection
  private readonly timeout: number
  private readonly minWait: number
  /** The cache of `withAccountId`: the ids of accounts, by name. */
  private readonly accountIds = new Map<string, string>()
  /** Accounts and connections whose details were too large to arrive, and are not asked again. */
  private readonly tooLargeEntries = new Set<string>()

  /**
   * @param timeout for the first response, in milliseconds
   * @param minWait the shortest wait for an unknown number of servers, in milliseconds
   */
  constructor(nc: NatsConnection, timeout: number, minWait = 0) {
    this.nc = nc
    this.timeout = timeout
    this.minWait = minWait
  }

  static forCommand(nc: NatsConnection, timeout: Setting<number>): LiveServers {
    return new LiveServers(nc, timeout.value, findMinWait(timeout))
  }

  async ask(
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const withId = await withAccountId(this, question, this.accountIds)
    const prepared = {...withId, minWait: this.minWait}
    if (question.server) return this.askOne(question.server, prepared, read)

    const details = DetailReader.createIfNeeded(this.nc, prepared, this.tooLargeEntries)
    const withoutRepeats = createRepeatFilter(prepared)
    const readNew = (answer: ServerResponse) => read(withoutRepeats(answer))
    if (details) return this.askWithDetails(details, readNew)
    return new Broadcast(this.nc, this.timeout, prepared).run(readNew)
  }

  /**
   * For a question whose responses could be too large. The broadcast asks only for an outline of
   * each page, which lacks the details. These are then fetched from the server of the page.
   */
  private async askWithDetails(details: DetailReader, read: (answer: ServerResponse) => void) {
    const broadcast = new Broadcast(this.nc, this.timeout, details.outlineQuestion)
    let hasReadPage = false
    const readWithDetails = async (outline: ServerResponse, page: PageOptions) => {
      const ask = (options: object) => broadcast.askAgain(outline.server, options)
      const answer = await details.fetchDetails(outline, page, ask)
      if (isFault(answer)) return answer
      hasReadPage = true
      read(answer)
      return undefined
    }

    // Servers are read concurrently. But a page waits for the previous one of its server, and is
    // skipped after a fault. So the promise of a server's last page has its first fault, if any.
    const limit = createLimiter(CONCURRENCY.servers)
    const lastPageById = new Map<string, Promise<AnswerFault | undefined>>()
    const outcome = await broadcast.run((outline, page) => {
      const previous = Promise.resolve(lastPageById.get(outline.server.id))
      const current = previous.then((fault) => fault ?? limit(() => readWithDetails(outline, page)))
      current.catch((error) => broadcast.end(error))
      lastPageById.set(outline.server.id, current)
    })

    const detailFaults = (await Promise.all(lastPageById.values())).flatMap((fault) => fault ?? [])
    const faults = [...outcome.faults, ...detailFaults]
    if (!hasReadPage && detailFaults.length > 0) throw noUsableAnswer(faults)
    return {...outcome, faults}
  }

  private async askOne(
    server: ServerInfo,
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const faults: AnswerFault[] = []
    const answers = requestPagesById(this.nc, server, question, this.timeout, this.tooLargeEntries)
    for await (const answer of answers) {
      if (isFault(answer)) faults.push(answer)
      else read(answer)
    }
    return {faults, serverCount: 1}
  }
}

/** Which pages of their responses the servers have sent. Servers are given by their ids. */
class PageProgress {
  /** For each server with more than one page: the page that it was last asked for. */
  private readonly requestedPages = new Map<string, PageOptions>()
  private readonly completeIds = new Set<string>()

  /** Number of servers whose last page has arrived. */
  get completeCount(): number {
    return this.completeIds.size
  }

  get hasAnyPage(): boolean {
    return this.requestedPages.size > 0 || this.completeIds.size > 0
  }

  isComplete(id: string): boolean {
    return this.completeIds.has(id)
  }

  hasFirstPage(id: string): boolean {
    return this.requestedPages.has(id) || this.completeIds.has(id)
  }

  /** False for a duplicate, and for the response to a request that was for another server. */
  isExpected(id: string, page: PageOptions): boolean {
    if (isFirstPage(page)) return !this.hasFirstPage(id)
    // A request by name can also reach a server with a similar name. Each request has its own page
    // object, so the identity shows whether it was meant for this server.
    return !this.isComplete(id) && this.requestedPages.get(id) === page
  }

  /** @param next the page that the server is asked for now; undefined after its last one */
  notePage(id: string, next: PageOptions | undefined): void {
    if (next) this.requestedPages.set(id, next)
    else this.completeIds.add(id)
  }
}

/** One question to all servers, with its PING and the requests for further pages. */
class Broadcast {
  private readonly nc: NatsConnection
  private readonly timeout: number
  private readonly question: ServerQuestion
  private readonly inbox: string
  private readonly started = performance.now()

  /** Page and start time of each request that was sent, by its token. The PING is not in here. */
  private readonly requests = new Map<string, {page: PageOptions; sent: number}>()
  /** With many servers, `takePing` adds each selected one. They are asked in this order. */
  private readonly serversToAskSeparately: ServerInfo[] = []
  private askedSeparatelyCount = 0

  /** Servers that answered the PING, selected or not, by id. Empty outside the system account. */
  private readonly knownServers = new Map<string, ServerInfo>()
  /** Counts all servers, from the statistics of the known ones. */
  private readonly census = new Census()
  /** False if the PING had no responders, or was not sent. */
  private mayPingBeAnswered = true

  private readonly pages = new PageProgress()
  private readonly faults: AnswerFault[] = []
  /** Whether the request to all servers had no responders. */
  private isEndpointMissing = false
  /** Time of the last response, in milliseconds since the start; 0 before the first. */
  private lastResponseMs = 0

  private isOver = false
  /** Sets `isOver`, and makes `run` return, or throw `error`. */
  end: (error?: unknown) => void = () => {}
  private cancelSilenceTimer = () => {}

  constructor(nc: NatsConnection, timeout: number, question: ServerQuestion) {
    this.nc = nc
    this.timeout = timeout
    this.question = question
    this.inbox = createInbox(inboxPrefix(nc))
  }

  private get hasAskedAll(): boolean {
    return this.requests.has(ALL_TOKEN)
  }

  /** Number of servers, as they report it or as expected; 0 if it is unknown. */
  private get serverCount(): number {
    return Math.max(this.question.expect ?? 0, this.census.count())
  }

  async run(read: PageReader): Promise<RequestOutcome> {
    const ended = new Promise<void>((resolve, reject) => {
      this.end = (error) => {
        this.isOver = true
        if (error) reject(error)
        else resolve()
      }
    })

    // Outside the system account a subscriber to `>` may receive the PING without answering.
    const cancelPingWait = new ResponseWait(this.nc).after(MIN_SILENCE_MS, () => {
      if (this.knownServers.size === 0 && !this.hasAskedAll) this.askAll()
    })
    const subscription = this.nc.subscribe(`${this.inbox}.*`, {
      callback: (error, message) => {
        if (error) return this.end(error)
        try {
          this.take(message, read)
        } catch (thrown) {
          this.end(thrown)
        }
      },
    })

    try {
      const isAboutAccount = 'subject' in REQUEST_KINDS[this.question.kind]
      if (isAboutAccount) {
        // Servers without data of the account do not respond, so a PING cannot show whom to await.
        this.mayPingBeAnswered = false
        this.askAll()
      } else {
        this.nc.publish(PING, '', {reply: `${this.inbox}.${PING_TOKEN}`})
        this.checkPermission()
      }

      this.restartSilenceTimer()
      await ended
    } finally {
      cancelPingWait()
      this.cancelSilenceTimer()
      if (!this.nc.isClosed()) subscription.unsubscribe()
    }

    return this.outcome()
  }

  /** Asks a server that has answered for other options, on a subject known to be permitted. */
  askAgain(server: ServerInfo, options: object): Promise<ServerResponse | AnswerFault> {
    const question = {kind: this.question.kind, options}
    const wasAskedSeparately = this.requests.has(server.id)
    const ask = wasAskedSeparately ? requestById : requestByName
    return ask(this.nc, server, question, this.timeout)
  }

  /** A server reports a permission violation before it answers the flush. */
  private readonly checkPermission = () =>
    void this.nc.flush().catch((error) => isDenied(error) && this.end(error))

  private request(subject: string, options: object, page: PageOptions, token: string): void {
    this.requests.set(token, {page, sent: performance.now()})
    this.nc.publish(subject, toJson({...options, ...page}), {
      reply: `${this.inbox}.${token}`,
      headers: chooseHeaders(this.nc, this.question),
    })
  }

  private askAll(): void {
    const {kind, options = {}, select = {}} = this.question
    this.request(getRequestSubject(kind), withSelection(options, select), {}, ALL_TOKEN)
    this.checkPermission()
  }

  /** Sends separate requests, as long as few enough of them are unanswered. */
  private sendSeparateRequests(): void {
    const {options = {}, kind} = this.question
    const finished = this.pages.completeCount + this.faults.length
    while (this.askedSeparatelyCount - finished < CONCURRENCY.servers) {
      const next = this.serversToAskSeparately[this.askedSeparatelyCount]
      if (!next) return

      this.askedSeparatelyCount++
      const {id} = next
      this.request(`$SYS.REQ.SERVER.${id}.${kind}`, options, {}, id)
    }
  }

  private askForPage({id, name}: ServerInfo, page: PageOptions): void {
    const {kind, options = {}} = this.question
    // This number is new, and is not ALL_TOKEN, because an earlier request got the first page.
    const token = String(this.requests.size)
    // Only the system account, in which servers answer the PING, has a subject for each server.
    const isSystemAccount = this.knownServers.size > 0
    if (isSystemAccount) this.request(`$SYS.REQ.SERVER.${id}.${kind}`, options, page, token)
    else this.request(getRequestSubject(kind), withSelection(options, {name}), page, token)
  }

  private take(message: Msg, read: PageReader): void {
    if (this.isOver) return

    const token = message.subject.slice(this.inbox.length + 1)
    const {page, sent} = this.requests.get(token) ?? {page: {}, sent: this.started}
    const now = performance.now()

    if (message.data.length === 0 && message.headers?.code === 503) {
      this.takeNoResponders(token)
    } else {
      this.lastResponseMs = now - this.started
      const answer = readResponse(message, now - sent)
      if (token === PING_TOKEN) this.takePing(answer)
      else this.takeAnswer(answer, page, read)
    }

    this.sendSeparateRequests()
    if (this.isComplete()) this.end()
    else this.restartSilenceTimer()
  }

  private takePing(answer: ServerResponse | AnswerFault): void {
    if (isFault(answer)) return
    this.knownServers.set(answer.server.id, answer.server)
    this.census.add(answer)
    if (this.hasAskedAll) return
    // The count can fall after separate requests were sent, when a restarted server answers. Some
    // servers are then asked twice, and `takeAnswer` drops their second response.
    if (this.serverCount <= CONCURRENCY.servers) {
      this.askAll()
    } else if (isSelected(answer.server, this.question.select ?? {})) {
      this.serversToAskSeparately.push(answer.server)
    }
  }

  private takeNoResponders(token: string): void {
    if (token === PING_TOKEN) {
      this.mayPingBeAnswered = false
      this.askAll()
    } else if (token === ALL_TOKEN) {
      this.isEndpointMissing = true
    } else {
      // The token of a separate request is the id of a known server. That of a later page is not.
      const {name} = this.knownServers.get(token) ?? {}
      if (name) this.faults.push({server: name, problem: `it is too old for ${this.question.kind}`})
    }
  }

  private takeAnswer(answer: ServerResponse | AnswerFault, page: PageOptions, read: PageReader) {
    if (isFault(answer)) {
      this.faults.push(answer)
      return
    }

    const {server, data} = answer
    const {select = {}} = this.question
    if (!isSelected(server, select) || !this.pages.isExpected(server.id, page)) return

    const {isUsed, next, problem} = planNextPage(this.question, data, page)
    this.pages.notePage(server.id, next)
    if (next) this.askForPage(server, next)

    if (problem) this.faults.push({server: server.name, problem})
    if (isUsed) read(answer, page)
  }

  /** Whether there is nothing left to wait for. Otherwise the silence timer ends `run`. */
  private isComplete(): boolean {
    const {expect = Infinity, select = {}} = this.question
    if (this.pages.completeCount >= expect) return true
    // Without the endpoint, only the result of the PING is needed, because it decides the error.
    if (this.isEndpointMissing) return !this.mayPingBeAnswered || this.knownServers.size > 0

    const areAllKnown = this.serverCount > 0 && this.knownServers.size >= this.serverCount
    return areAllKnown && this.listUnfinished(select).length === 0
  }

  /** The known servers that are selected, and have neither sent their last page nor failed. */
  private listUnfinished(select: ServerSelection): ServerInfo[] {
    const hasFailed = (name: string) => this.faults.some(({server}) => server === name)
    return [...this.knownServers.values()].filter(
      (server) =>
        isSelected(server, select) && !this.pages.isComplete(server.id) && !hasFailed(server.name),
    )
  }

  /** Ends the request if no further response arrives for some time. */
  private restartSilenceTimer(): void {
    this.cancelSilenceTimer()
    const {timeout, lastResponseMs, question} = this
    const silenceWithoutCount = Math.max(
      MIN_SILENCE_MS,
      SILENCE_FACTOR * lastResponseMs,
      (question.minWait ?? 0) - lastResponseMs,
    )
    // If the number of servers is known, a response is certain to be missing, so wait longer.
    const silence =
      question.maxSilence ?? (this.serverCount > 0 ? timeout / 2 : silenceWithoutCount)
    const hasResponse = lastResponseMs !== 0
    const limit = hasResponse ? Math.min(timeout, silence) : timeout
    this.cancelSilenceTimer = new ResponseWait(this.nc).after(limit, () => this.end())
  }

  private outcome(): RequestOutcome {
    const {expect = Infinity, select = {}} = this.question
    const {serverCount, faults} = this
    if (!this.pages.hasAnyPage) throw this.createNoResponseError(select)
    if (this.pages.completeCount >= expect) return {faults, serverCount}

    const unfinished = this.listUnfinishedFaults(select)
    const selectsAll = !Object.values(select).some(Boolean)
    const unknown = selectsAll
      ? this.listUnknownFaults()
      : this.listFaultsUpToExpected(unfinished.length)
    return {faults: [...faults, ...unfinished, ...unknown], serverCount}
  }

  /** A fault for each server that is counted or expected, but has sent nothing at all. */
  private listUnknownFaults(): AnswerFault[] {
    const {faults, knownServers} = this
    const knownNames = [...knownServers.values()].map(({name}) => name)
    // A server can send an error without answering the PING. It then has a fault already.
    const faultsOfUnknown = faults.filter(({server}) => !knownNames.some((name) => name === server))
    const length = Math.max(0, this.serverCount - knownServers.size - faultsOfUnknown.length)

    // Other servers may know the names of some.
    const names = this.census
      .listMissing()
      .filter((name) => !faults.some(({server}) => server === name))
    return Array.from({length}, (_, i) =>
      names[i] ? {server: names[i], problem: NO_ANSWER} : {problem: NO_ANSWER},
    )
  }

  /**
   * Nobody knows whether a server that has sent nothing matches a selection. So with a selection,
   * only `expect` can show that more servers are missing than the unfinished and failed ones.
   */
  private listFaultsUpToExpected(unfinishedCount: number): AnswerFault[] {
    const {expect = Infinity} = this.question
    if (!Number.isFinite(expect)) return []
    const accountedFor = this.pages.completeCount + unfinishedCount + this.faults.length
    return Array.from({length: Math.max(0, expect - accountedFor)}, () => ({problem: NO_ANSWER}))
  }

  private listUnfinishedFaults(select: ServerSelection): AnswerFault[] {
    return this.listUnfinished(select).map((server) => {
      const problem = explainSilence(this.nc, server, this.question)
      const isIncomplete = problem === NO_ANSWER && this.pages.hasFirstPage(server.id)
      return {server: server.name, problem: isIncomplete ? 'its answer is incomplete' : problem}
    })
  }

  /** The error when no server responded. */
  private createNoResponseError(select: ServerSelection): CliError {
    const known = [...this.knownServers.values()]
    if (this.faults.length > 0) return noUsableAnswer(this.faults)
    if (this.isEndpointMissing && known.length > 0) {
      return new CliError(`the servers are too old for ${this.question.kind}`)
    }
    if (this.isEndpointMissing) return noSystemAccount()
    if (known.length > 0 && !known.some((server) => isSelected(server, select))) {
      return noSuchServer(
        select,
        known.map(({name}) => name),
        this.serverCount - known.length,
      )
    }

    checkLiveness(this.nc)
    const unfinished = this.listUnfinishedFaults(select)
    if (unfinished.some(mayBeTooLarge)) return noUsableAnswer(unfinished)
    return new CliError(
      `no server answered on ${getRequestSubject(this.question.kind)} within ${formatWaitedTime(this.timeout, this.started)}`,
      {
        exitCode: ExitCode.Timeout,
        hint: 'raise --timeout to wait longer',
      },
    )
  }
}
