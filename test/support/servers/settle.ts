// A server sees a subscription, stores a message and drops a connection a moment after the client
// has finished. Commands and reads of the API wait for that here, so that no test has to.

import {once} from 'node:events'
import {get} from 'node:http'
import {json} from 'node:stream/consumers'
import type {NatsConnection} from '@nats-io/transport-node'
import {runningServers} from './running.ts'

/** Some tests stall a connection, or keep a stream busy, on purpose. */
const MAX_WAIT_MS = 3000
const POLL_MS = 5
/** Messages to store, consumers to notify, and acknowledgements to process. */
const STREAM_QUEUE = /stream '.+' (messages|obs|ackMsgs)$/
const COMMAND_NAME = /^NATS CLI Version/

// Some tests replace the clock.
const {setTimeout: setRealTimeout, clearTimeout: clearRealTimeout} = globalThis

const unflushed = new Set<NatsConnection>()
const runningCommands = new Set<object>()
let hasCommandEnded = false
let lastWait: Promise<unknown> = Promise.resolve()

type Protocol = {connected: boolean; sendCommand(...parts: unknown[]): void}
const protocolOf = (nc: NatsConnection) => (nc as unknown as {protocol: Protocol}).protocol

export const isConnected = (nc: NatsConnection): boolean =>
  !nc.isClosed() && protocolOf(nc).connected

/** Notes when a client publishes or subscribes. A request to the API waits for its own response. */
export function trackClient(nc: NatsConnection): void {
  const protocol = protocolOf(nc)
  const send = protocol.sendCommand.bind(protocol)
  protocol.sendCommand = (line, ...payloads) => {
    if (!String(line).startsWith('PUB $JS.API.')) unflushed.add(nc)
    send(line, ...payloads)
  }
}

export function trackCommand(command: object): void {
  runningCommands.add(command)
}

export function untrackCommand(command: object): void {
  runningCommands.delete(command)
  hasCommandEnded = true
}

/** Waits until the servers have processed what clients and ended commands have sent. */
export function settle(): Promise<unknown> {
  if (unflushed.size === 0 && !hasCommandEnded) return lastWait

  const clients = [...unflushed].filter(isConnected)
  const awaitsDisconnects = hasCommandEnded
  unflushed.clear()
  hasCommandEnded = false

  const wait = withTimeLimit(async (signal) => {
    await Promise.allSettled(clients.map((nc) => nc.flush()))
    const urls = [...runningServers.values()].flatMap(({httpUrl}) => httpUrl ?? [])
    // A request fails if the server stops meanwhile, or needs TLS.
    await Promise.allSettled(
      urls.map(async (url) => {
        if (awaitsDisconnects) await waitWhile(() => hasEndedCommands(url), signal)
        await waitWhile(() => hasBusyStreams(url), signal)
      }),
    )
  })
  lastWait = lastWait.then(() => wait)
  return lastWait
}

async function hasEndedCommands(url: string): Promise<boolean> {
  // The list does not say to which command a connection belongs.
  if (runningCommands.size > 0) return false
  const {connections} = await read<{connections: {name?: string}[]}>(`${url}/connz`)
  return connections.some(({name = ''}) => COMMAND_NAME.test(name))
}

async function hasBusyStreams(url: string): Promise<boolean> {
  const busyQueues = await read<object>(`${url}/ipqueuesz`)
  return Object.keys(busyQueues).some((name) => STREAM_QUEUE.test(name))
}

/** `fetch` needs more processor time, and uses the clock that a test may have replaced. */
async function read<T>(url: string): Promise<T> {
  const request = get(url).on('error', () => {})
  const [response] = await once(request, 'response')
  return (await json(response)) as T
}

async function waitWhile(check: () => Promise<boolean>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && (await check())) {
    await new Promise((resolve) => setRealTimeout(resolve, POLL_MS))
  }
}

async function withTimeLimit(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const limit = new AbortController()
  const timer = setRealTimeout(() => limit.abort(), MAX_WAIT_MS)
  await Promise.race([work(limit.signal), once(limit.signal, 'abort')])
  clearRealTimeout(timer)
}
