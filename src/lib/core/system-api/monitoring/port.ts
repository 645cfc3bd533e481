import {allInOrder} from '#core/base/concurrent.ts'
import {isObject, type Json, toJson} from '#core/base/json.ts'
import type {ServerInfo, ServerResponse} from '../answer.ts'
import {toStatistics} from '../archived-answers.ts'
import {fitToModel, textFields} from '../conform.ts'
import {type PageOptions, planNextPage} from '../paging.ts'
import type {EndpointKind, ServerQuestion} from '../servers.ts'
import {AddressError, type HttpOptions} from './http.ts'
import {type Page, readPage} from './pages.ts'

const VARIABLES = {
  ...textFields('server_name', 'server_id', 'host', 'version', 'now'),
  cluster: {name: ''},
  gateway: {name: ''},
  jetstream: {config: {domain: ''}},
  tags: [''],
}

/** What a server reports about itself and its connections to other servers. */
export type Links = {variables: Json; routes: Json; gateways: Json}

/** The monitoring port of one server, for the time of one request. */
export class MonitoringPort {
  readonly server: ServerInfo
  private readonly address: URL
  private readonly http: HttpOptions
  private readonly variables: Page
  private links?: Promise<Links>

  private constructor(address: URL, http: HttpOptions, variables: Page) {
    this.address = address
    this.http = http
    this.variables = variables
    this.server = toServerInfo(variables.data)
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
      yield this.toAnswer(this.variables)
      return
    }

    if (kind === 'STATSZ') {
      const {variables, routes, gateways} = await this.readLinks()
      yield this.toAnswer({...this.variables, data: toStatistics(variables, routes, gateways)})
      return
    }

    for (let part: PageOptions | undefined = {}; part; ) {
      const page = await this.read(kind, {...options, ...part})
      // Since 2.10, the system account gets the status as a field.
      if (kind === 'HEALTHZ' && !/^2\.\d\./.test(this.server.ver)) {
        page.data.status_code = page.status
      }

      const {isUsed, next, problem} = planNextPage(question, page.data, part)
      if (isUsed) yield this.toAnswer(page)
      if (problem) throw new AddressError(problem)
      part = next
    }
  }

  /** @throws AddressError */
  readLinks(): Promise<Links> {
    const {data: variables} = this.variables
    const {gateway} = fitToModel(variables, VARIABLES)
    const readIf = async (isUsed: unknown, kind: EndpointKind) =>
      isUsed ? (await this.read(kind, {})).data : {}

    this.links ??= allInOrder([
      readIf(this.server.cluster, 'ROUTEZ'),
      readIf(gateway.name, 'GATEWAYZ'),
    ]).then(([routes, gateways]) => ({variables, routes, gateways}))
    return this.links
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
  const variables = fitToModel(data, VARIABLES)
  const {metadata, feature_flags} = data as Partial<ServerInfo>
  return {
    name: variables.server_name,
    host: variables.host,
    id: variables.server_id,
    cluster: variables.cluster.name || variables.gateway.name,
    domain: variables.jetstream.config.domain,
    ver: variables.version,
    tags: variables.tags,
    ...(metadata && {metadata}),
    ...(feature_flags && {feature_flags}),
    jetstream: isObject(data.jetstream) && isObject(data.jetstream.config),
    time: variables.now,
  }
}
