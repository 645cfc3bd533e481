import type {NatsConnection, ServerInfo} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {MASK, maskUnparsedUrl} from '#core/base/secrets.ts'
import {quote} from '#core/base/text.ts'
import {formatUrl, isWebSocket, type Server} from '#core/wire/server.ts'

/** A URL without a login, and then an @ before the next URL: `nats://user:12,34@host`, `user:a,b@host`. */
const COMMA_IN_LOGIN = /(:\/\/[^@,/]*|^[^@,/:[]*:\d*[^\d@,/:][^@,/]*),[^@/]*@/

const DEFAULT_PORTS = {nats: 4222, tls: 4222, ws: 80, wss: 443}

/**
 * Parses a comma-separated list of servers. Like in other NATS clients, unknown schemes count as
 * nats.
 *
 * @param where the source in errors, which never show the part before an `@`
 */
export function parseServers(text: string, where: string): Server[] {
  refuseCommaInLogin(text, where)
  const servers = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => parseServer(part, text, where))
  if (new Set(servers.map(isWebSocket)).size > 1) {
    throw new UsageError(
      `${where} mixes websocket and other URLs`,
      'do not mix ws:// or wss:// URLs with other server URLs',
    )
  }
  return servers
}

/** The parts of such a password would be looked up and printed as hosts. */
export function refuseCommaInLogin(list: string, where: string): void {
  if (!COMMA_IN_LOGIN.test(list)) return
  throw new UsageError(
    `${where}: ${quote(maskUnparsedUrl(list))} has a comma before its @`,
    'write a comma as %2C in a password, and begin each URL of a list with its scheme',
  )
}

/** The servers of a context whose URL is overruled. An invalid URL is then no error. */
export function parseUnusedServers(url: string): Server[] {
  try {
    return parseServers(url, 'context')
  } catch {
    return []
  }
}

function parseServer(text: string, list: string, where: string): Server {
  const fail = (problem: string, hint: string) => {
    // In a list with an @, this text may be a part of a password.
    const shown = maskUnparsedUrl(list.includes('@') ? list : text)
    throw new UsageError(`${where}: ${quote(shown)} ${problem}`, hint)
  }

  const [, given = 'nats', rest = ''] = text.match(/^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/is) ?? []
  const lower = given.toLowerCase()
  const scheme = lower === 'tls' || lower === 'ws' || lower === 'wss' ? lower : 'nats'

  const [authority = '', tail = ''] = splitAt(rest, rest.search(/[/?#]/))
  if (tail.includes('@')) {
    fail('has a /, ? or # before its @', 'write / as %2F, ? as %3F and # as %23 in a password')
  }

  const at = authority.lastIndexOf('@')
  const address = authority.slice(at + 1)
  const {host, port} =
    parseAddress(address) ??
    fail('is not a valid server URL', 'use nats://HOST:PORT, with [ ] around an IPv6 address')

  if (port !== '' && !(/^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65535)) {
    fail('has no valid port', 'the port must be a number from 1 to 65535')
  }

  const server: Server = {
    scheme,
    host,
    port: port === '' ? DEFAULT_PORTS[scheme] : Number(port),
    path: scheme.startsWith('ws') ? tail : '',
  }

  if (lower === 'http' || lower === 'https') server.isHttp = true
  if (at > 0) {
    try {
      const [user, password] = splitAt(authority.slice(0, at), authority.slice(0, at).indexOf(':'))
      server.user = decodeURIComponent(user)
      if (password !== undefined) server.password = decodeURIComponent(password.slice(1))
    } catch {
      fail('has an invalid % before its @', 'write % as %25 in a user name or password')
    }
  }

  return server
}

/** This takes milliseconds, so it is only called if necessary. */
const isIPv6 = (address: string) => process.getBuiltinModule('node:net').isIPv6(address)

/** Splits `HOST[:PORT]`, `[IPV6][:PORT]` or an IPv6 address, and normalizes the host. */
function parseAddress(address: string): {host: string; port: string} | undefined {
  const parts =
    address.split(':').length > 2 && isIPv6(address)
      ? {host: address, port: ''}
      : (
          address.match(/^\[(?<host>[^\]]+)\](?::(?<port>.*))?$/) ??
          address.match(/^(?<host>[^\s:[\]]+)(?::(?<port>[^:]*))?$/)
        )?.groups
  if (!parts?.host || (address.startsWith('[') && !isIPv6(parts.host))) return undefined

  const {host, port = ''} = parts
  try {
    const {hostname} = new URL(`http://${host.includes(':') ? `[${host}]` : host}`)
    return {host: hostname.replace(/^\[|\]$/g, ''), port}
  } catch {
    return undefined
  }
}

const splitAt = (text: string, index: number): [string, string?] =>
  index < 0 ? [text] : [text.slice(0, index), text.slice(index)]

/** The URL with its user name, but without password or token. */
export function formatMaskedUrl(server: Server): string {
  if (server.user === undefined) return formatUrl(server)
  const login = server.password === undefined ? MASK : `${encodeURIComponent(server.user)}:${MASK}`
  return formatUrl(server).replace('://', `://${login}@`)
}

/** The INFO message of the connected server. nats.js drops it when the connection is closed. */
export function getServerInfo({info}: NatsConnection): ServerInfo {
  if (!info) throw new Error('the connection is closed')
  return info
}
