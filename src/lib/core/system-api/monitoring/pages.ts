import {UsageError} from '#core/base/errors.ts'
import {isObject, type Json, tryJson} from '#core/base/json.ts'
import {truncate} from '#core/base/text.ts'
import type {EndpointKind} from '../servers.ts'
import {AddressError, getPage, type HttpOptions} from './http.ts'

/** Query parameters by the names of the options in requests to the system account. */
type Parameters = {[option: string]: string}

const same = (...names: string[]): Parameters =>
  Object.fromEntries(names.map((name) => [name, name]))

const PAGING = same('offset', 'limit')
const SUBSCRIPTIONS = {subscriptions: 'subs', subscriptions_detail: 'subs'}

/** The pages of the monitoring port. The path of each is its kind in lower case. */
const PAGES: {[kind in EndpointKind]?: Parameters} = {
  ACCOUNTZ: {account: 'acc'},
  CONNZ: {...same('sort', 'auth', 'cid', 'state', 'user', 'acc'), ...SUBSCRIPTIONS},
  GATEWAYZ: {name: 'gw_name', account_name: 'acc_name', accounts: 'accs', ...SUBSCRIPTIONS},
  HEALTHZ: same('js-enabled-only', 'js-server-only', 'account', 'stream', 'consumer', 'details'),
  IPQUEUESZ: {all: 'all', filter: 'queues'},
  JSZ: {
    ...same('accounts', 'streams', 'config', 'raft'),
    account: 'acc',
    consumer: 'consumers',
    stream_leader_only: 'stream-leader-only',
  },
  LEAFZ: {account: 'acc', subscriptions: 'subs'},
  RAFTZ: {account: 'acc', group: 'group'},
  ROUTEZ: SUBSCRIPTIONS,
  SUBSZ: {subscriptions: 'subs', account: 'acc', test: 'test'},
  VARZ: {},
}

/** Pages that do not name their server. */
const ANONYMOUS: EndpointKind[] = ['HEALTHZ', 'IPQUEUESZ', 'RAFTZ']
const STATES = ['open', 'closed', 'all']
const MAX_ERROR_LENGTH = 200

/**
 * The path and query for a request: `connz?auth=true`.
 *
 * @throws UsageError if the port does not offer it. Servers ignore unknown parameters, which would
 *   give a wrong result.
 */
export function toPath(kind: EndpointKind, options: object = {}): string {
  const own = PAGES[kind]
  if (!own) throw notOffered(kind === 'PROFILEZ' ? 'has no profiles' : `has no ${kind}`)

  const parameters = {...PAGING, ...own}
  const query = new URLSearchParams()
  for (const [option, value] of Object.entries(options)) {
    if (value === undefined || value === false) continue
    const name = parameters[option]
    if (name) query.set(name, option === 'state' ? String(STATES[value]) : String(value))
    else if (option === 'filter_subject') throw notOffered('cannot select connections by subject')
    else throw notOffered(`does not have the option ${option}`)
  }
  if ((options as Json).subscriptions_detail) query.set('subs', 'detail')

  return `${kind.toLowerCase()}${query.size > 0 ? `?${query}` : ''}`
}

const notOffered = (problem: string) =>
  new UsageError(
    `--monitor: the monitoring port ${problem}`,
    'use a user of the system account instead of --monitor',
  )

export type Page = {
  data: Json
  /** The HTTP status. */
  status: number
  /** Round trip time in milliseconds. */
  rtt: number
}

/** @throws AddressError unless the response is such a page of a NATS server */
export async function readPage(
  address: URL,
  kind: EndpointKind,
  options: object,
  http: HttpOptions,
): Promise<Page> {
  const url = new URL(`${address.href.replace(/\/+$/, '')}/${toPath(kind, options)}`)
  const started = performance.now()
  const {status, text} = await getPage(url, http)
  const rtt = performance.now() - started

  const page = `/${kind.toLowerCase()}`
  if (status >= 300 && status < 400) {
    throw new AddressError(`${page} is a redirect (HTTP ${status}), which is not followed`)
  }

  // An unhealthy server describes its problems in a response with an error status.
  const data = tryJson(text)
  if (kind === 'HEALTHZ' && isObject(data) && ['error', 'unavailable'].includes(`${data.status}`)) {
    return {data, status, rtt}
  }

  if (status !== 200) {
    const reason = /^\s*[<{]|^\s*$/.test(text) ? '' : `: ${truncate(text.trim(), MAX_ERROR_LENGTH)}`
    throw new AddressError(`${page} answered with HTTP ${status}${reason.replace(/\s+/g, ' ')}`)
  }
  if (!isObject(data) || !isFromServer(kind, data)) {
    throw new AddressError(`${page} is not a monitoring page of a NATS server`)
  }

  return {data, status, rtt}
}

function isFromServer(kind: EndpointKind, data: Json): boolean {
  if (kind === 'HEALTHZ') return typeof data.status === 'string'
  return ANONYMOUS.includes(kind) || typeof data.server_id === 'string'
}
