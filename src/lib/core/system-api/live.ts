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
import {
  type AnswerFault,
  isFault,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerInfo,
  type ServerResponse,
} from './answer.ts'
import {Census} from './census.ts'
import {Details} from './details.ts'
import {chooseHeaders, explainSilence, readResponse} from './large.ts'
import {isFirstPage, type PageOptions, planNextPage} from './paging.ts'
import {askServer, requestByName, requestFrom} from './requests.ts'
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
  withAccountId,
  withSelection,
} from './servers.ts'

const PING = '$SYS.REQ.SERVER.PING'
/** Last token of the reply subject of a PING. */
const PING_REPLY = 'ping'

/** Sends requests to running servers. */
export class LiveServers implements Servers {
  private readonly nc: NatsConnection
  private readonly timeout: number
  private readonly minWait: number
  private readonly accounts = new Map<string, string>()
  /** See `Details.of`. */
  private readonly lost = new Set<string>()

  /**
   * @param timeout for the first response, in milliseconds
   * @param minWait see `findMinWait`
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
    const withId = await withAccountId(this, question, this.accounts)
    const translated = {...withId, minWait: this.minWait}
    if (question.server) return this.askOne(question.server, translated, read)

    const details = Details.of(this.nc, translated, this.lost)
    if (details) return this.askWithDetails(details, read)
    return new Broadcast(this.nc, this.timeout, translated, (answer) => read(answer)).run()
  }

  private async askWithDetails(details: Details, read: (answer: ServerResponse) => void) {
    const limit = createLimiter(CONCURRENCY.servers)
    /** The work on the last page of each server, which begins after that on its earlier pages. */
    const lastPages = new Map<string, Promise<AnswerFault | undefined>>()
    let isAnswered = false

    const readPage = async (outline: ServerResponse, page: PageOptions) => {
      const answer = await details.add(outline, page, (options) =>
        broadcast.askAgain(outline.server, options),
      )
      if (isFault(answer)) return answer
      isAnswered = true
      read(answer)
      return undefined
    }
    const broadcast: Broadcast = new Broadcast(
      this.nc,
      this.timeout,
      details.outline,
      (outline, page) => {
        const earlier = Promise.resolve(lastPages.get(outline.server.id))
        const work = earlier.then((fault) => fault ?? limit(() => readPage(outline, page)))
        work.catch((error) => broadcast.end(error))
        lastPages.set(outline.server.id, work)
      },
    )

    const outcome = await broadcast.run()
    const failed = (await Promise.all(lastPages.values())).flatMap((fault) => fault ?? [])
    const faults = [...outcome.faults, ...failed]
    if (!isAnswered && failed.length > 0) throw noUsableAnswer(faults)
    return {...outcome, faults}
  }

  private async askOne(
    server: ServerInfo,
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const faults: AnswerFault[] = []
    for await (const answer of askServer(this.nc, server, question, this.timeout, this.lost)) {
      if (isFault(answer)) faults.push(answer)
      else read(answer)
    }
    return {faults, active: 1}
  }
}

/**
 * One request to all servers. It starts with a PING, which every server answers, selected or not:
 * this shows which responses are still missing. With many servers, the request is then sent to each
 * of them separately.
 */
class Broadcast {
  private readonly nc: NatsConnection
  private readonly timeout: number
  private readonly question: ServerQuestion
  private readonly read: (answer: ServerResponse, page: PageOptions) => void
  private readonly inbox: string
  private readonly started = performance.now()
  /** Servers that answered the PING, by id. */
  private readonly known = new Map<string, ServerInfo>()
  private readonly census = new Census()
  /** Ids of servers with a complete response. */
  private readonly done = new Set<string>()
  /** Ids of servers with a first page. */
  private readonly begun = new Set<string>()
  /** The page that each server was last asked for, by its id. */
  private readonly nextPages = new Map<string, PageOptions>()
  /** Page and start time of each request, by the last token of its reply subject. */
  private readonly requests = new Map<string, {page: PageOptions; sent: number}>()
  /** Servers that get a separate request, and how many of them were sent one. */
  private readonly queue: ServerInfo[] = []
  private asked = 0
  private readonly faults: AnswerFault[] = []
  /** Time of the last response, in milliseconds since the start. */
  private last = 0
  /** Requests without responders, by the last token of their reply subject. */
  private readonly withoutResponders = new Set<string>()
  private isOver = false
  end: (error?: unknown) => void = () => {}
  private cancel = () => {}

  constructor(
    nc: NatsConnection,
    timeout: number,
    question: ServerQuestion,
    read: (answer: ServerResponse, page: PageOptions) => void,
  ) {
    this.nc = nc
    this.timeout = timeout
    this.question = question
    this.read = read
    this.inbox = createInbox(inboxPrefix(nc))
  }

  /** Number of servers, as they report it or as expected. */
  private get active(): number {
    return Math.max(this.question.expect ?? 0, this.census.count())
  }

  async run(): Promise<RequestOutcome> {
    const ended = new Promise<void>((resolve, reject) => {
      this.end = (error) => {
        this.isOver = true
        if (error) reject(error)
        else resolve()
      }
    })

    // Outside the system account a subscriber to `>` may receive the PING without answering.
    const cancelAsking = new ResponseWait(this.nc).after(MIN_SILENCE_MS, () => {
      if (this.known.size === 0 && !this.requests.has('0')) this.askAll()
    })
    const subscription = this.nc.subscribe(`${this.inbox}.*`, {
      callback: (error, message) => {
        if (error) return this.end(error)
        try {
          this.take(message)
        } catch (thrown) {
          this.end(thrown)
        }
      },
    })

    try {
      if ('subject' in REQUEST_KINDS[this.question.kind]) {
        // Servers without data of the account do not respond.
        this.withoutResponders.add(PING_REPLY)
        this.askAll()
      } else {
        this.nc.publish(PING, '', {reply: `${this.inbox}.${PING_REPLY}`})
        this.checkPermission()
      }

      this.wait()
      await ended
    } finally {
      cancelAsking()
      this.cancel()
      if (!this.nc.isClosed()) subscription.unsubscribe()
    }

    return this.outcome()
  }

  /** Sends other options to a server that has answered, on a subject that is known to be permitted. */
  askAgain(server: ServerInfo, options: object): Promise<ServerResponse | AnswerFault> {
    const question = {kind: this.question.kind, options}
    const ask = this.requests.has(server.id) ? requestFrom : requestByName
    return ask(this.nc, server, question, this.timeout)
  }

  /** A server reports a permission violation before it answers the flush. */
  private readonly checkPermission = () =>
    void this.nc.flush().catch((error) => isDenied(error) && this.end(error))

  private request(
    subject: string,
    options: object,
    page: PageOptions,
    token = String(this.requests.size),
  ): void {
    this.requests.set(token, {page, sent: performance.now()})
    this.nc.publish(subject, toJson({...options, ...page}), {
      reply: `${this.inbox}.${token}`,
      headers: chooseHeaders(this.nc, this.question),
    })
  }

  private askAll(): void {
    const {kind, options = {}, select = {}} = this.question
    this.request(getRequestSubject(kind), withSelection(options, select), {})
    this.checkPermission()
  }

  private askNext(): void {
    const {options = {}, kind} = this.question
    while (this.asked - this.done.size - this.faults.length < CONCURRENCY.servers) {
      const next = this.queue[this.asked]
      if (!next) return

      this.asked++
      const {id} = next
      this.request(`$SYS.REQ.SERVER.${id}.${kind}`, options, {}, id)
    }
  }

  private askForPage({id, name}: ServerInfo, page: PageOptions): void {
    const {kind, options = {}} = this.question
    this.nextPages.set(id, page)
    // Only the system account, in which servers answer the PING, has a subject for each server.
    if (this.known.size > 0) this.request(`$SYS.REQ.SERVER.${id}.${kind}`, options, page)
    else this.request(getRequestSubject(kind), withSelection(options, {name}), page)
  }

  private take(message: Msg): void {
    if (this.isOver) return

    const token = message.subject.slice(this.inbox.length + 1)
    const {page, sent} = this.requests.get(token) ?? {page: {}, sent: this.started}
    const now = performance.now()

    if (message.data.length === 0 && message.headers?.code === 503) {
      this.takeNoResponders(token)
    } else {
      this.last = now - this.started
      const answer = readResponse(message, now - sent)
      if (token === PING_REPLY) this.takePing(answer)
      else this.takeAnswer(answer, page)
    }

    this.askNext()
    if (this.isComplete()) this.end()
    else this.wait()
  }

  private takePing(answer: ServerResponse | AnswerFault): void {
    if (isFault(answer)) return
    this.known.set(answer.server.id, answer.server)
    this.census.add(answer)
    if (this.requests.has('0')) return
    if (this.active <= CONCURRENCY.servers) this.askAll()
    else if (isSelected(answer.server, this.question.select ?? {})) this.queue.push(answer.server)
  }

  private takeNoResponders(token: string): void {
    const {name} = this.known.get(token) ?? {}
    if (name) this.faults.push({server: name, problem: `it is too old for ${this.question.kind}`})
    else this.withoutResponders.add(token)
    if (token === PING_REPLY) this.askAll()
  }

  private takeAnswer(answer: ServerResponse | AnswerFault, page: PageOptions): void {
    if (isFault(answer)) {
      this.faults.push(answer)
      return
    }

    const {server, data} = answer
    const {select = {}} = this.question
    if (!isSelected(server, select)) return
    // Ignore duplicates.
    if (this.done.has(server.id) || (isFirstPage(page) && this.begun.has(server.id))) return
    // The request was for a server with a similar name.
    if (!isFirstPage(page) && this.nextPages.get(server.id) !== page) return

    this.begun.add(server.id)
    const {isUsed, next, problem} = planNextPage(this.question, data, page)
    if (next) this.askForPage(server, next)
    else this.done.add(server.id)

    if (problem) this.faults.push({server: server.name, problem})
    if (isUsed) this.read(answer, page)
  }

  private isComplete(): boolean {
    const {expect = Infinity, select = {}} = this.question
    if (this.done.size >= expect) return true
    if (this.withoutResponders.has('0')) {
      return this.withoutResponders.has(PING_REPLY) || this.known.size > 0
    }
    return this.active > 0 && this.known.size >= this.active && this.missing(select).length === 0
  }

  private missing(select: ServerSelection): ServerInfo[] {
    const hasFailed = (name: string) => this.faults.some(({server}) => server === name)
    return [...this.known.values()].filter(
      (server) =>
        isSelected(server, select) && !this.done.has(server.id) && !hasFailed(server.name),
    )
  }

  /** Ends the request if no further response arrives for some time. */
  private wait(): void {
    this.cancel()
    const {timeout, last, question} = this
    const unknown = Math.max(MIN_SILENCE_MS, SILENCE_FACTOR * last, (question.minWait ?? 0) - last)
    const silence = question.maxSilence ?? (this.active > 0 ? timeout / 2 : unknown)
    const limit = last === 0 ? timeout : Math.min(timeout, silence)
    this.cancel = new ResponseWait(this.nc).after(limit, () => this.end())
  }

  private outcome(): RequestOutcome {
    const {expect = Infinity, select = {}} = this.question
    const {active, known, faults} = this
    if (this.begun.size === 0) throw this.failure(select)
    if (this.done.size >= expect) return {faults, active}

    const silent = this.listSilent(select)
    const unknown = faults.filter(
      ({server}) => ![...known.values()].some(({name}) => name === server),
    ).length

    // Whether an unknown server would match a selection cannot be determined.
    const isWhole = !Object.values(select).some(Boolean)
    const wanted = Number.isFinite(expect)
      ? expect - this.done.size - silent.length - faults.length
      : 0
    const unseen = Math.max(0, isWhole ? active - known.size - unknown : wanted)
    const names = (isWhole ? this.census.listMissing() : []).filter(
      (name) => !faults.some(({server}) => server === name),
    )
    const absent = Array.from({length: unseen}, (_, i) =>
      names[i] ? {server: names[i], problem: NO_ANSWER} : {problem: NO_ANSWER},
    )
    return {faults: [...faults, ...silent, ...absent], active}
  }

  private listSilent(select: ServerSelection): AnswerFault[] {
    return this.missing(select).map((server) => {
      const problem = explainSilence(this.nc, server, this.question)
      const isIncomplete = problem === NO_ANSWER && this.begun.has(server.id)
      return {server: server.name, problem: isIncomplete ? 'its answer is incomplete' : problem}
    })
  }

  /** The error when no server responded. */
  private failure(select: ServerSelection): CliError {
    const known = [...this.known.values()]
    if (this.faults.length > 0) return noUsableAnswer(this.faults)
    if (this.withoutResponders.has('0') && known.length > 0) {
      return new CliError(`the servers are too old for ${this.question.kind}`)
    }
    if (this.withoutResponders.has('0')) return noSystemAccount()
    if (known.length > 0 && !known.some((server) => isSelected(server, select))) {
      return noSuchServer(
        select,
        known.map(({name}) => name),
        this.active - known.length,
      )
    }

    checkLiveness(this.nc)
    const silent = this.listSilent(select)
    if (silent.some(mayBeTooLarge)) return noUsableAnswer(silent)
    return new CliError(
      `no server answered on ${getRequestSubject(this.question.kind)} within ${formatWaitedTime(this.timeout, this.started)}`,
      {
        exitCode: ExitCode.Timeout,
        hint: 'raise --timeout to wait longer',
      },
    )
  }
}
