import {setMaxListeners} from 'node:events'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {openTls} from '#core/connection/tls/tls.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {AnswerFault, ServerInfo, ServerResponse} from '../answer.ts'
import {
  describeFaults,
  describeSelection,
  isSelected,
  type RequestOutcome,
  type ServerQuestion,
  type Servers,
  withAccountId,
} from '../servers.ts'
import {parseAddresses, showAddress} from './addresses.ts'
import {AddressError, type HttpOptions} from './http.ts'
import {toPath} from './pages.ts'
import {type Links, MonitoringPort} from './port.ts'
import {findUnchecked} from './unchecked.ts'

/** Answers requests from the HTTP monitoring ports that the user gave, and contacts no others. */
export class MonitoredServers implements Servers {
  private readonly addresses: URL[]
  private readonly http: Omit<HttpOptions, 'signal'>
  private readonly accounts = new Map<string, string>()
  /** The address of each server that has answered, by its id. */
  private readonly found = new Map<string, URL>()

  private constructor(addresses: URL[], http: Omit<HttpOptions, 'signal'>) {
    this.addresses = addresses
    this.http = http
  }

  /** @param given the values of --monitor */
  static async open(
    given: string[],
    settings: Settings,
    reporter: Reporter,
  ): Promise<MonitoredServers> {
    const addresses = parseAddresses(given)
    const isSecure = addresses.some(({protocol}) => protocol === 'https:')
    const tls = isSecure ? await openTls(settings, reporter) : undefined
    return new MonitoredServers(addresses, {timeout: settings.timeout.value, tls})
  }

  async ask(
    given: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    // `toPath` throws if monitoring ports have no such page, so no port is contacted in vain.
    if (given.kind !== 'STATSZ') toPath(given.kind, given.options)

    const question = await withAccountId(this, given, this.accounts)
    const own = question.server && this.found.get(question.server.id)
    const round = new Round(question, read, this.http)
    await round.run(own ? [own] : this.addresses)

    for (const {server, address} of round.identified.values()) this.found.set(server.id, address)
    return round.outcome()
  }
}

type Failure = AnswerFault & {exitCode: number}

/** One request to all addresses. */
class Round {
  /** Servers that have answered /varz, selected or not, by id. */
  readonly identified = new Map<string, {server: ServerInfo; address: URL}>()
  private readonly question: ServerQuestion
  private readonly read: (answer: ServerResponse) => void
  private readonly http: HttpOptions
  private readonly over = new AbortController()
  /** The request ends when so many servers have answered. */
  private readonly wanted: number
  /** Ids of servers with a first page. */
  private readonly begun = new Set<string>()
  private done = 0
  private readonly links: Links[] = []
  /** Addresses without a known server, and selected servers that failed later. */
  private readonly unreachable: Failure[] = []
  private readonly failed: Failure[] = []

  constructor(
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
    http: Omit<HttpOptions, 'signal'>,
  ) {
    this.question = question
    this.read = read
    this.http = {...http, signal: this.over.signal}
    this.wanted = question.server ? 1 : (question.expect ?? Infinity)
    setMaxListeners(0, this.over.signal)
  }

  async run(addresses: URL[]): Promise<void> {
    try {
      await forEachConcurrently(addresses, CONCURRENCY.servers, (address) =>
        this.askAddress(address),
      )
    } finally {
      this.over.abort()
    }
  }

  private async askAddress(address: URL): Promise<void> {
    const shown = showAddress(address)
    let port: MonitoringPort | undefined
    try {
      port = await MonitoringPort.open(address, this.http)
      const {server} = port
      // Two addresses may lead to the same server.
      if (this.identified.has(server.id)) return

      this.identified.set(server.id, {server, address})
      if (isSelected(server, this.question.select ?? {})) await this.askServer(port)
    } catch (error) {
      if (!(error instanceof AddressError)) throw error
      const {message, exitCode} = error
      if (port) {
        this.failed.push({server: port.server.name, problem: `${message} (${shown})`, exitCode})
      } else {
        this.unreachable.push({server: shown, problem: message, exitCode})
      }
    }
  }

  private async askServer(port: MonitoringPort): Promise<void> {
    const {id} = port.server
    for await (const answer of port.ask(this.question)) {
      if (!this.begun.has(id) && this.begun.size >= this.wanted) return
      this.begun.add(id)
      this.read(answer)
    }

    if (this.wanted === Infinity && !this.isAboutOne) this.links.push(await port.readLinks())
    this.done++
    if (this.done >= this.wanted) this.over.abort()
  }

  private get isAboutOne(): boolean {
    const {name, id} = this.question.select ?? {}
    return Boolean(name || id)
  }

  outcome(): RequestOutcome {
    const {identified, wanted, done} = this
    if (this.begun.size === 0) throw this.failure()
    if (done >= wanted) return {faults: [], active: identified.size, unchecked: []}

    // An unknown server may match any selection, except for the name of one that has answered.
    const faults = toFaults([...this.failed, ...(this.isAboutOne ? [] : this.unreachable)])
    const lacking = Number.isFinite(wanted) ? wanted - done - faults.length : 0
    for (let i = 0; i < lacking; i++) faults.push({problem: '--monitor has no address for it'})

    const servers = [...identified.values()].map(({server}) => server)
    return {
      faults,
      active: identified.size + this.unreachable.length,
      unchecked: findUnchecked(this.links, servers, this.question.select?.cluster),
    }
  }

  /** The error when no selected server has answered. */
  private failure(): CliError {
    const failures = [...this.failed, ...this.unreachable]
    const [first] = failures
    if (first) {
      const isSame = failures.every(({exitCode}) => exitCode === first.exitCode)
      const exitCode = isSame ? first.exitCode : ExitCode.Failed
      return new CliError(`no server could answer: ${describeFaults(toFaults(failures))}`, {
        exitCode,
        hint: exitCode === ExitCode.Timeout ? 'raise --timeout to wait longer' : undefined,
      })
    }

    const names = [...this.identified.values()].map(({server}) => server.name).toSorted()
    return new NotFoundError(
      `none of the --monitor addresses belongs to a server with ${describeSelection(this.question.select ?? {})}`,
      `the --monitor addresses belong to ${names.join(', ')}`,
    )
  }
}

/** Sorted, so that messages do not depend on which address fails first. */
const toFaults = (failures: Failure[]): AnswerFault[] =>
  failures
    .map(({server = '', problem}) => ({server, problem}))
    .toSorted((a, b) => (a.server < b.server ? -1 : 1))
