import {once} from 'node:events'
import {get, type IncomingMessage} from 'node:http'
import {connect, type Socket} from 'node:net'
import {connect as connectTls} from 'node:tls'
import {openTunnel, ProxyRefusal} from '#core/wire/http-proxy.ts'
import {withoutInsecureVariable} from '#core/wire/insecure-variable.ts'
import {isIpAddress} from '#core/wire/server.ts'
import {findDownloadProxy} from './settings/download-proxy.ts'
import {type OpenTls, withTlsOptions} from './tls/tls.ts'

const MAX_REDIRECTS = 10

/** `proxy` is the value of --http-proxy. */
export type DownloadOptions = {tls: OpenTls; proxy?: string; signal: AbortSignal}

/** Like `sendHttpRequest`, and follows redirects, but none from https:// to http://. */
export async function followUrl(first: string, options: DownloadOptions): Promise<IncomingMessage> {
  let url = first
  for (let count = 0; count <= MAX_REDIRECTS; count++) {
    const response = await sendHttpRequest(url, options)
    const {statusCode = 0, headers} = response
    if (statusCode < 300 || statusCode >= 400 || !headers.location) return response

    response.destroy()
    const next = new URL(headers.location, url)
    if (new URL(url).protocol === 'https:' && next.protocol !== 'https:') {
      throw new Error(`it redirects from https:// to ${next.protocol}//${next.host}`)
    }
    url = next.href
  }
  throw new Error(`more than ${MAX_REDIRECTS} redirects`)
}

/**
 * Sends a GET request, through the proxy of the environment. `fetch` is no help here: that of Node
 * takes neither authorities nor a proxy.
 */
export async function sendHttpRequest(
  text: string,
  options: DownloadOptions,
): Promise<IncomingMessage> {
  const url = new URL(text)
  if (!/^https?:$/.test(url.protocol)) throw new Error('it is not an http:// or https:// URL')

  const proxy = findDownloadProxy(url, options.proxy)
  const isForwarded = proxy && url.protocol === 'http:'
  const socket = await (isForwarded ? openProxy(proxy, options) : openSocket(url, options, proxy))

  const headers: {[name: string]: string} = {host: url.host, 'user-agent': `nats/${VERSION}`}
  if (url.username) headers.authorization = toBasicLogin(url)
  if (isForwarded && proxy.username) headers['proxy-authorization'] = toBasicLogin(proxy)
  const path = (isForwarded ? url.origin : '') + url.pathname + url.search
  const {signal} = options
  return new Promise((resolve, reject) => {
    get({path, headers, signal, createConnection: () => socket}, resolve).on('error', reject)
  })
}

const readLogin = ({username, password}: URL) => ({
  user: username ? decodeURIComponent(username) : undefined,
  password: decodeURIComponent(password),
})

function toBasicLogin(url: URL): string {
  const {user, password} = readLogin(url)
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}

function openProxy(proxy: URL, options: DownloadOptions): Promise<Socket> {
  return openSocket(proxy, options).catch((error) => {
    options.signal.throwIfAborted()
    throw new Error(`cannot connect to the proxy ${proxy.host}: ${error.message || error.code}`)
  })
}

/** Connects to the host of a URL, with TLS for https://. */
async function openSocket(url: URL, options: DownloadOptions, proxy?: URL): Promise<Socket> {
  const {tls, signal} = options
  const isSecure = url.protocol === 'https:'
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const port = Number(url.port) || (isSecure ? 443 : 80)

  const openPlain = async () => {
    if (!proxy) return whenOpen(connect({host, port}), 'connect', signal)
    const socket = await openProxy(proxy, options)
    await openTunnel(socket, readLogin(proxy), {host, port}).catch((error) => {
      signal.throwIfAborted()
      if (!(error instanceof ProxyRefusal)) throw error
      throw new Error(`the proxy ${proxy.host} answers ${error.message}`)
    })
    return socket
  }
  if (!isSecure) return openPlain()

  const servername = isIpAddress(host) ? undefined : host
  return withTlsOptions(tls, async (trust) => {
    const socket = await openPlain()
    const secure = withoutInsecureVariable(() => connectTls({...trust, socket, host, servername}))
    return whenOpen(secure, 'secureConnect', signal)
  })
}

async function whenOpen(socket: Socket, event: string, signal: AbortSignal): Promise<Socket> {
  // Later errors reach the request that uses the socket, or close it.
  socket.on('error', () => {})
  signal.addEventListener('abort', () => socket.destroy())
  await once(socket, event, {signal})
  return socket
}
