import type {NatsConnection} from '@nats-io/nats-core'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
import {commandServer} from '#core/system-api/requests.ts'
import type {Servers} from '#core/system-api/servers.ts'

/** Only connections on `server` that were `idle` for this time (ms) are closed. */
type Criteria = {
  cluster?: string
  server?: string
  account?: string
  subject?: string
  kinds: string[]
  idle: number
}

/** `age` and `idle` are in milliseconds. */
type Connection = {cid: Integer; age: number; idle: number}
/** The number of connections of a server, and those that may be closed. */
export type ServerLoad = {server: ServerInfo; count: number; closable: Connection[]}

/**
 * Servers up to this share above the mean are not changed, because clients notice a closed
 * connection.
 */
const TOLERANCE = 0.1
const POLL_MS = 250
const CONNECTION = {...textFields('kind', 'last_activity', 'start'), ...integerFields('cid')}

type Balancing = {servers: Servers; nc: NatsConnection; choice: Criteria; timeout: number}

/**
 * Selects connections to close: their clients reconnect to other servers.
 *
 * @param elapsed the time (ms) since balancing began: younger connections have reconnected, and are
 *   closed first
 */
export async function planBalancing({servers, nc, choice}: Balancing, elapsed = 0) {
  const {cluster, server: only, account: acc, subject: filter_subject, kinds, idle} = choice
  const {server_id, client_id} = nc.info!
  const loads = new Map<string, ServerLoad>()
  const question = {kind: 'CONNZ', options: {acc, filter_subject}, select: {cluster}} as const

  const {faults} = await servers.ask(question, ({server, data}) => {
    const load = loads.get(server.id) ?? {server, count: 0, closable: []}
    loads.set(server.id, load)
    for (const {cid, kind, ...times} of fitToModel(data.connections, [CONNECTION])) {
      if (!kinds.includes(kind) || (server.id === server_id && cid === client_id)) continue
      load.count++
      const since = (time: string) => Date.parse(server.time) - Date.parse(time) || 0
      const connection = {cid, age: since(times.start), idle: since(times.last_activity)}
      const isClosable = connection.idle >= idle || connection.age < elapsed
      if (isClosable && (!only || only === server.name)) load.closable.push(connection)
    }
  })
  return {plans: planConnectionBalance([...loads.values()], elapsed), faults}
}

/**
 * Closes the planned connections over a time (ms). Clients may reconnect to the same server: this
 * closes surplus connections a second time, and returns the new distribution.
 */
export async function balanceConnections(
  balancing: Balancing,
  plans: BalancePlan[],
  time: number,
): Promise<BalancePlan[]> {
  const began = performance.now()
  const pause = time / closings(plans).length
  const total = sumConnections(plans)
  await close(balancing, plans, pause)

  const returned = await settled(balancing, total, began)
  if (closings(returned).length === 0) return returned

  await close(balancing, returned, pause)
  return settled(balancing, total, began)
}

async function close({nc, timeout}: Balancing, plans: BalancePlan[], pause: number): Promise<void> {
  for (const [i, {server, cid}] of closings(plans).entries()) {
    if (i > 0) await delay(pause)
    await commandServer(nc, server, 'KICK', {cid}, timeout).catch((error) => {
      // The client has disconnected.
      if (!/no such client/.test(error.message)) throw error
    })
  }
}

/** The distribution after all clients have reconnected, or after the timeout. */
async function settled(balancing: Balancing, total: number, began: number): Promise<BalancePlan[]> {
  await delay(POLL_MS)
  const {plans} = await poll(() => planBalancing(balancing, performance.now() - began), {
    timeout: balancing.timeout,
    interval: POLL_MS,
    until: ({plans}) => sumConnections(plans) >= total,
  })
  return plans
}

const sumConnections = (plans: BalancePlan[]) =>
  plans.reduce((sum, {connections}) => sum + connections, 0)

export const closings = (plans: BalancePlan[]): {server: ServerInfo; cid: Integer}[] =>
  plans.flatMap(({servers}) =>
    servers.flatMap(({server, close}) => close.map((cid) => ({server, cid}))),
  )

/** Clusters are balanced separately, because clients only discover the servers of their own. */
export const planConnectionBalance = (loads: ServerLoad[], elapsed = 0): BalancePlan[] =>
  [...new Set(loads.map(({server}) => server.cluster))]
    .filter(Boolean)
    .sort()
    .map((cluster) => planCluster(cluster, loads, elapsed))

/** The connections to close on each server of a cluster. */
export type BalancePlan = {
  cluster: string
  connections: number
  /** Maximum number of connections for each server. */
  target: number
  servers: ServerPlan[]
}

type ServerPlan = {
  server: ServerInfo
  connections: number
  /** The connections to close. */
  close: Integer[]
}

/**
 * Selects connections on each server above the mean: first those that reconnected, then those that
 * were idle longest.
 */
function planCluster(cluster: string, loads: ServerLoad[], elapsed: number): BalancePlan {
  const members = loads.filter(({server}) => server.cluster === cluster)
  const connections = members.reduce((sum, {count}) => sum + count, 0)
  const mean = connections / members.length
  const target = Math.ceil(mean)
  const hasReturned = ({age}: Connection) => Number(age < elapsed)
  const order = (a: Connection, b: Connection) => hasReturned(b) - hasReturned(a) || b.idle - a.idle

  const servers = members
    .toSorted((a, b) => (a.server.name < b.server.name ? -1 : 1))
    .map(({server, count, closable}) => {
      const surplus = count - target > mean * TOLERANCE ? count - target : 0
      const close = closable.toSorted(order).slice(0, surplus)
      return {server, connections: count, close: close.map(({cid}) => cid)}
    })
  return {cluster, connections, target, servers}
}

export const describePlans = (plans: BalancePlan[]): string[] =>
  plans.flatMap(({cluster, connections, target, servers}) => [
    `Cluster ${cluster} has ${counted(connections, 'connection')}, at most ${formatNumber(target)} for each of ${counted(servers.length, 'server')}`,
    ...servers.map(
      ({server, connections: own, close}) =>
        `Server ${server.name} has ${counted(own, 'connection')}, ${formatNumber(close.length)} to close`,
    ),
  ])
