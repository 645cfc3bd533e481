import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {openTls} from '#core/connection/tls/tls.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {withAccountId} from '../account-id.ts'
import type {AnswerFault, ServerInfo, ServerResponse} from '../answer.ts'
import {
  describeFaults,
  describeSelection,
  isSelected,
  type RequestOutcome,
  type ServerQuestion,
  type Servers,
} from '../servers.ts'
import {parseAddresses, showAddress} from './addresses.ts'
import {AddressError, type HttpOptions} from './http.ts'
import {toPath} from './pages.ts'
import {MonitoringPort, type Topology} from './port.ts'
import {findUnchecked} from './unchecked.ts'

/** Answers requests from the HTTP monitoring ports that the user gave, and contacts no others. */
export class MonitoredServers implements Servers {
  private readonly addresses: URL[]
  private readonly http: Omit<HttpOptions, 'signal'>
  /** The cache of `withAccountId`: the ids of accounts, by name. */
  private readonly accountIds = new Map<string, string>()
  /** The address of each server that has answered, by its id. */
  private readonly addressById = new Map<string, URL>()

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
    checkHasPage(given)
    const question = await withAccountId(this, given, this.accountIds)
    const knownAddress = question.server && this.addressById.get(question.server.id)
    const round = new Round(question, read, this.http)
    await round.run(knownAddress ? [knownAddress] : this.addresses)

    for (const {server, address} of round.identified.values()) {
      this.addressById.set(server.id, address)
    }
    return round.outcome()
  }
}

/** Throws before any port is contacted if monitoring ports cannot answer a question. */
function checkHasPage({kind, options}: ServerQuestion): void {
  // STATSZ has no page of its own, but is built from others.
  if (kind !== 'STATSZ') toPath(kind, options)
}

type FaultWithExitCode = AnswerFault & {exitCode: number}

/**
 * One question to all addresses. Each is first asked for /varz, which identifies its server. If
 * that server is selected, it then gets the question.
 */
class Round {
  /** Servers that have answered /varz, selected or not, by id. */
  readonly identified = new Map<string, {server: ServerInfo; address: URL}>()
  private readonly question: ServerQuestion
  private readonly read: (answer: ServerResponse) => void
  private readonly http: HttpOptions
  /**
   * Aborts the open requests once `wantedCount` is reached. The faults that this causes do no harm,
   * because `outcome` then returns none.
   */
  private readonly stopRequests = new AbortController()
  /** The round ends when this many servers have answered completely. Infinity waits for all. */
  private readonly wantedCount: number
  /** Ids of the servers whose first page was passed to `read`. */
  private readonly begunIds = new Set<string>()
  /** Number of the servers for which `askServer` has finished without an error. */
  private completeCount = 0
  /** The routes and gateways of the servers, which reveal other servers without an address. */
  private readonly topologies: Topology[] = []
  /** One for each address that failed at /varz, so that its server is unknown. */
  private readonly addressFaults: FaultWithExitCode[] = []
  /** One for each selected server that failed after /varz. */
  private readonly serverFaults: FaultWithExitCode[] = []

  constructor(
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
    http: Omit<HttpOptions, 'signal'>,
  ) {
    this.question = question
    this.read = read
    this.http = {...http, signal: this.stopRequests.signal}
    this.wantedCount = question.server ? 1 : (question.expect ?? Infinity)
  }

  async run(addresses: URL[]): Promise<void> {
    try {
      await forEachConcurrently(addresses, CONCURRENCY.servers, (address) =>
        this.askAddress(address),
      )
    } finally {
      this.stopRequests.abort()
    }
  }

  private async askAddress(address: URL): Promise<void> {
    const addressText = showAddress(address)
    // This stays undefined if the request for /varz fails.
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
        this.serverFaults.push({
          server: port.server.name,
          problem: `${message} (${addressText})`,
          exitCode,
        })
      } else {
        this.addressFaults.push({server: addressText, problem: message, exitCode})
      }
    }
  }

  private async askServer(port: MonitoringPort): Promise<void> {
    const {id} = port.server
    for await (const answer of port.ask(this.question)) {
      const isSurplus = !this.begunIds.has(id) && this.begunIds.size >= this.wantedCount
      if (isSurplus) return
      this.begunIds.add(id)
      this.read(answer)
    }

    // Servers that --monitor omits matter only if the question is for all servers that match.
    if (this.wantedCount === Infinity && !this.selectsByNameOrId) {
      this.topologies.push(await port.readTopology())
    }
    this.completeCount++
    if (this.completeCount >= this.wantedCount) this.stopRequests.abort()
  }

  private get selectsByNameOrId(): boolean {
    const {name, id} = this.question.select ?? {}
    return Boolean(name || id)
  }

  outcome(): RequestOutcome {
    const {identified, wantedCount, completeCount} = this
    if (this.begunIds.size === 0) throw this.createNoResponseError()
    if (completeCount >= wantedCount) {
      return {faults: [], serverCount: identified.size, unchecked: []}
    }

    // The server behind a failed address may be selected, unless the one named server has answered.
    const faults = toSortedFaults([
      ...this.serverFaults,
      ...(this.selectsByNameOrId ? [] : this.addressFaults),
    ])
    // If more servers are expected than have answered or failed, each of the others gets a fault.
    const missingCount = Number.isFinite(wantedCount)
      ? wantedCount - completeCount - faults.length
      : 0
    for (let i = 0; i < missingCount; i++) {
      faults.push({problem: '--monitor has no address for it'})
    }

    const servers = [...identified.values()].map(({server}) => server)
    return {
      faults,
      serverCount: identified.size + this.addressFaults.length,
      unchecked: findUnchecked(this.topologies, servers, this.question.select?.cluster),
    }
  }

  /** The error when no selected server has answered. */
  private createNoResponseError(): CliError {
    const faults = [...this.serverFaults, ...this.addressFaults]
    const [first] = faults
    if (first) {
      const isSame = faults.every(({exitCode}) => exitCode === first.exitCode)
      const exitCode = isSame ? first.exitCode : ExitCode.Failed
      return new CliError(`no server could answer: ${describeFaults(toSortedFaults(faults))}`, {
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
const toSortedFaults = (faults: FaultWithExitCode[]): AnswerFault[] =>
  faults
    .map(({server = '', problem}) => ({server, problem}))
    .toSorted((a, b) => (a.server < b.server ? -1 : 1))
