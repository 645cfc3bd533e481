import {allInOrder} from '#core/base/concurrent.ts'
import {isObject, type Json, toJson} from '#core/base/json.ts'
import type {ServerInfo, ServerResponse} from '../answer.ts'
import {fitToModel, textFields} from '../conform.ts'
import {createRepeatFilter, type PageOptions, planNextPage} from '../paging.ts'
import type {EndpointKind, ServerQuestion} from '../servers.ts'
import {toStatistics} from '../statistics.ts'
import {AddressError, type HttpOptions} from './http.ts'
import {type Page, readPage} from './pages.ts'

/** The fields that are read from /varz, with their defaults for `fitToModel`. */
const VARZ_MODEL = {
  ...textFields('server_name', 'server_id', 'host', 'version', 'now'),
  cluster: {name: ''},
  gateway: {name: ''},
  jetstream: {config: {domain: ''}},
  tags: [''],
}

/** The pages in which a server reports itself and its connections to other servers. */
export type Topology = {varz: Json; routez: Json; gatewayz: Json}

/** The monitoring port of one server, for the time of one request. */
export class MonitoringPort {
  readonly server: ServerInfo
  private readonly address: URL
  private readonly http: HttpOptions
  private readonly varzPage: Page
  private topology?: Promise<Topology>

  private constructor(address: URL, http: HttpOptions, varzPage: Page) {
    this.address = address
    this.http = http
    this.varzPage = varzPage
    this.server = toServerInfo(varzPage.data)
  }

  /**
   * Reads /varz, because no other page has the name, cluster and tags of the server.
   *
   * @throws AddressError
   */
  static async open(address: URL, http: HttpOptions): Promise<MonitoringPort> {
    return new MonitoringPort(address, http, await readPage(address, 'VARZ', {}, http))
  }

  /**
   * The responses that the system account would get, page by page.
   *
   * @throws AddressError
   */
  async *ask(question: ServerQuestion): AsyncIterable<ServerResponse> {
    const {kind, options = {}} = question
    if (kind === 'VARZ') {
      yield this.toAnswer(this.varzPage)
      return
    }

    if (kind === 'STATSZ') {
      const {varz, routez, gatewayz} = await this.readTopology()
      yield this.toAnswer({...this.varzPage, data: toStatistics(varz, routez, gatewayz)})
      return
    }

    const withoutRepeats = createRepeatFilter(question)
    for (let pageOptions: PageOptions | undefined = {}; pageOptions;) {
      const page = await this.read(kind, {...options, ...pageOptions})
      // Since 2.10, the system account gets the status as a field.
      const isOlderServer = /^2\.\d\./.test(this.server.ver)
      if (kind === 'HEALTHZ' && !isOlderServer) page.data.status_code = page.status

      const {isUsed, next, problem} = planNextPage(question, page.data, pageOptions)
      if (isUsed) yield withoutRepeats(this.toAnswer(page))
      if (problem) throw new AddressError(problem)
      pageOptions = next
    }
  }

  /**
   * Reads /routez and /gatewayz concurrently, and only once. Each is empty if the server has no
   * cluster or no gateway.
   *
   * @throws AddressError
   */
  readTopology(): Promise<Topology> {
    const {data: varz} = this.varzPage
    const {gateway} = fitToModel(varz, VARZ_MODEL)
    const readIfConfigured = async (configuredName: unknown, kind: EndpointKind) =>
      configuredName ? (await this.read(kind, {})).data : {}

    this.topology ??= allInOrder([
      readIfConfigured(this.server.cluster, 'ROUTEZ'),
      readIfConfigured(gateway.name, 'GATEWAYZ'),
    ]).then(([routez, gatewayz]) => ({varz, routez, gatewayz}))
    return this.topology
  }

  private async read(kind: EndpointKind, options: object): Promise<Page> {
    const page = await readPage(this.address, kind, options, this.http)
    const {server_id: id} = page.data
    if (id && id !== this.server.id) {
      throw new AddressError('another server answered: it restarted, or this is a load balancer')
    }
    return page
  }

  private toAnswer({data, rtt}: Page): ServerResponse {
    // A page without `now` gets the time of /varz.
    const server = {...this.server, time: fitToModel(data.now, this.server.time)}
    return {
      server,
      data,
      rtt,
      // Only `server request` needs the text, which can be long.
      get text() {
        return toJson({server: withoutEmpty(server), data})
      },
    }
  }
}

/** Servers leave out what they do not have. */
const withoutEmpty = ({cluster, domain, tags, ...server}: ServerInfo) => ({
  ...server,
  ...(cluster && {cluster}),
  ...(domain && {domain}),
  ...(tags.length > 0 && {tags}),
})

function toServerInfo(data: Json): ServerInfo {
  const varz = fitToModel(data, VARZ_MODEL)
  const {metadata, feature_flags} = data as Partial<ServerInfo>
  return {
    name: varz.server_name,
    host: varz.host,
    id: varz.server_id,
    cluster: varz.cluster.name || varz.gateway.name,
    domain: varz.jetstream.config.domain,
    ver: varz.version,
    tags: varz.tags,
    ...(metadata && {metadata}),
    ...(feature_flags && {feature_flags}),
    jetstream: isObject(data.jetstream) && isObject(data.jetstream.config),
    time: varz.now,
  }
}
