// A server cannot move a client to another server, but it can close the connection. The client then
// reconnects to any server of the cluster, which may be the same one. So balancing counts the
// connections of each server, closes the surplus, and counts again.

import type {NatsConnection} from '@nats-io/nats-core'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
import {commandServer} from '#core/system-api/requests.ts'
import type {Servers} from '#core/system-api/servers.ts'

/** `cluster`, `account`, `subject` and `kinds` select the connections that are counted. */
type Criteria = {
  cluster?: string
  /** Close only connections on the server with this name. */
  server?: string
  account?: string
  subject?: string
  kinds: string[]
  /** Close only connections that were idle for this time (ms), or that have reconnected. */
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

type Balancing = {servers: Servers; nc: NatsConnection; criteria: Criteria; timeout: number}

/**
 * Asks the servers for their connections, and returns a plan for each cluster. The connection of
 * this command is not counted.
 *
 * @param elapsed the time (ms) since closing began, or 0 before that. A younger connection is
 *   taken for a client that has reconnected.
 */
export async function readLoadsAndPlan({servers, nc, criteria}: Balancing, elapsed = 0) {
  const {cluster, server: serverName, account: acc, subject: filter_subject, kinds, idle} = criteria
  const {server_id, client_id} = nc.info!
  const loads = new Map<string, ServerLoad>()
  const question = {kind: 'CONNZ', options: {acc, filter_subject}, select: {cluster}} as const

  const {faults} = await servers.ask(question, ({server, data}) => {
    const load = loads.getOrInsert(server.id, {server, count: 0, closable: []})
    for (const {cid, kind, ...times} of fitToModel(data.connections, [CONNECTION])) {
      if (!kinds.includes(kind) || (server.id === server_id && cid === client_id)) continue
      load.count++
      const since = (time: string) => Date.parse(server.time) - Date.parse(time) || 0
      const connection = {cid, age: since(times.start), idle: since(times.last_activity)}
      const isClosable = connection.idle >= idle || connection.age < elapsed
      if (isClosable && (!serverName || serverName === server.name)) load.closable.push(connection)
    }
  })
  return {plans: planClusters([...loads.values()], elapsed), faults}
}

/**
 * Closes the planned connections over a duration (ms). If there is still a surplus, a second pass
 * closes it at the same pace, which takes additional time.
 *
 * @returns new plans, which have the numbers of connections at the end
 */
export async function balanceConnections(
  balancing: Balancing,
  plans: BalancePlan[],
  duration: number,
): Promise<BalancePlan[]> {
  const began = performance.now()
  const pause = duration / listClosings(plans).length
  const total = sumConnections(plans)
  await closeConnections(balancing, plans, pause)

  const secondPlans = await planAfterReconnects(balancing, total, began)
  if (listClosings(secondPlans).length === 0) return secondPlans

  await closeConnections(balancing, secondPlans, pause)
  return planAfterReconnects(balancing, total, began)
}

async function closeConnections(
  {nc, timeout}: Balancing,
  plans: BalancePlan[],
  pause: number,
): Promise<void> {
  for (const [i, {server, cid}] of listClosings(plans).entries()) {
    if (i > 0) await delay(pause)
    await commandServer(nc, server, 'KICK', {cid}, timeout).catch((error) => {
      // The client has disconnected.
      if (!/no such client/.test(error.message)) throw error
    })
  }
}

/** Plans again when the servers have `total` connections again, or after the timeout. */
async function planAfterReconnects(
  balancing: Balancing,
  total: number,
  began: number,
): Promise<BalancePlan[]> {
  await delay(POLL_MS)
  const {plans} = await poll(() => readLoadsAndPlan(balancing, performance.now() - began), {
    timeout: balancing.timeout,
    interval: POLL_MS,
    until: ({plans}) => sumConnections(plans) >= total,
  })
  return plans
}

const sumConnections = (plans: BalancePlan[]) =>
  plans.reduce((sum, {connections}) => sum + connections, 0)

export const listClosings = (plans: BalancePlan[]): {server: ServerInfo; cid: Integer}[] =>
  plans.flatMap(({servers}) =>
    servers.flatMap(({server, cidsToClose}) => cidsToClose.map((cid) => ({server, cid}))),
  )

/** Clusters are balanced separately, because clients only discover the servers of their own. */
export const planClusters = (loads: ServerLoad[], elapsed = 0): BalancePlan[] =>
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
  cidsToClose: Integer[]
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
  const hasReconnected = ({age}: Connection) => Number(age < elapsed)
  const order = (a: Connection, b: Connection) =>
    hasReconnected(b) - hasReconnected(a) || b.idle - a.idle

  const servers = members
    .toSorted((a, b) => (a.server.name < b.server.name ? -1 : 1))
    .map(({server, count, closable}) => {
      const surplus = count - target > mean * TOLERANCE ? count - target : 0
      const chosen = closable.toSorted(order).slice(0, surplus)
      return {server, connections: count, cidsToClose: chosen.map(({cid}) => cid)}
    })
  return {cluster, connections, target, servers}
}

export const describePlans = (plans: BalancePlan[]): string[] =>
  plans.flatMap(({cluster, connections, target, servers}) => [
    `Cluster ${cluster} has ${counted(connections, 'connection')}, at most ${formatNumber(target)} for each of ${counted(servers.length, 'server')}`,
    ...servers.map(
      ({server, connections: count, cidsToClose}) =>
        `Server ${server.name} has ${counted(count, 'connection')}, ${formatNumber(cidsToClose.length)} to close`,
    ),
  ])
