import type {ConnectionOptions, PeerCertificate} from 'node:tls'
import type {ServerInfo} from '@nats-io/nats-core/internal'

/** A server to connect to. `user` without `password` is a token. */
export type Server = {
  scheme: 'nats' | 'tls' | 'ws' | 'wss'
  /** Name or address; an IPv6 address without brackets. */
  host: string
  port: number
  /** The address of the host to connect to. Certificates are still checked for the host. */
  address?: string
  /** Path and query of a websocket URL. */
  path: string
  user?: string
  password?: string
  /** Whether it was written as http:// or https://, which counts as nats://. */
  isHttp?: boolean
}

export type ProxyServer = {
  kind: 'SOCKS5' | 'HTTP'
  host: string
  port: number
  user?: string
  password?: string
}

export type ConnectStage = 'proxy' | 'resolve' | 'connect' | 'websocket' | 'info' | 'tls' | 'login'

export type StageResult = {
  addresses?: string[]
  address?: string
  certificate?: PeerCertificate
  tls?: string
  info?: ServerInfo
}

export type TlsOptions = ConnectionOptions &
  Required<Pick<ConnectionOptions, 'checkServerIdentity'>>

export type Tls = {
  /** Send nothing without TLS, whatever the scheme of a server is. */
  required: boolean
  /** Start TLS before the server sends INFO. */
  first: boolean
  /** Reads the current certificates and keys, and adds the check of the server's certificate. */
  options: () => Promise<TlsOptions>
}

export type Route = {
  server: Server
  /** The name that the server's certificate must have. */
  certified: string
  /**
   * Whether advertised servers need a certificate for that name, too. Otherwise, an address in an
   * unencrypted INFO could lead the login to any host with a trusted certificate.
   */
  hasFixedName: boolean
  tls: Tls
  proxy?: ProxyServer
  /** Milliseconds for each stage. */
  timeout: number
  /** Work to do while the server computes its part of the TLS handshake. */
  duringHandshake?(): void
  /** Called after each successful stage. */
  passed?(stage: ConnectStage, result: StageResult): void
}

export const isWebSocket = ({scheme}: Server): boolean => scheme === 'ws' || scheme === 'wss'

/** `HOST:PORT`, as nats.js names servers. */
export const formatAddress = ({host, port}: {host: string; port: number}): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

export function hostAndPort(address: string): {host: string; port: number} {
  const {hostname, port} = new URL(`http://${address}`)
  return {host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80)}
}

export const requestUrl = (server: Server): string =>
  `${server.scheme}://${formatAddress(server)}${server.path}`

/** The URL for output, without login and query, which may contain a token. */
export const formatUrl = (server: Server): string => requestUrl(server).replace(/[?#].*$/s, '?***')

/** A client that connects to 0.0.0.0 also reaches its own machine. */
export const isLoopback = (host: string): boolean =>
  /^(localhost|127(\.\d+){3}|::1|0\.0\.0\.0)$/i.test(host)

/** For hosts that `URL` has normalized. All loopback names are one host. */
export const isSameHost = (one: string, other: string): boolean =>
  one === other || (isLoopback(one) && isLoopback(other))

export const isSameAddress = (one: Server, other: Server): boolean =>
  one.port === other.port && isSameHost(one.host, other.host)

/** For hosts that `URL` has normalized. Unlike `net.isIP`, this needs no module. */
export const isIpAddress = (host: string): boolean =>
  host.includes(':') || /^\d+\.\d+\.\d+\.\d+$/.test(host)
