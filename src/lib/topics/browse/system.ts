import type {NatsConnection} from '@nats-io/nats-core'
import {allInOrder} from '#core/base/concurrent.ts'
import {NotFoundError} from '#core/base/errors.ts'
import {type Integer, integerOrZero, plus} from '#core/base/integers.ts'
import {type Json, toJson} from '#core/base/json.ts'
import {bytes, counted, duration, formatNumber, nanoDuration} from '#core/output/human.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'
import {accountName, toConnectionRow as connectionRow} from '#topics/server/connections.ts'
import {renderServerInfo} from '#topics/server/info.ts'
import {toServerRow as serverRow} from '#topics/server/list.ts'
import {matchStats, renderInfo} from '#topics/service/info.ts'
import {Services, type Stats} from '#topics/service/services.ts'
import {ListView, wholeListSource} from './list.ts'
import {readStatistics} from './outage.ts'
import {TextView} from './text.ts'
import {type BrowsePage, createPage} from './view.ts'

type Service = {name: string; instances: Stats[]}

const sum = (
  {instances}: Service,
  field: 'num_requests' | 'num_errors' | 'processing_time',
): Integer =>
  instances
    .flatMap(({endpoints}) => endpoints.map((endpoint) => integerOrZero(endpoint[field])))
    .reduce(plus, 0)

const averageNanos = (service: Service): number =>
  Math.round(
    Number(sum(service, 'processing_time')) / Math.max(1, Number(sum(service, 'num_requests'))),
  )

export function serviceList(nc: NatsConnection, timeout: number): BrowsePage {
  const services = new Services(nc, timeout)
  const describe = async (name: string) => {
    const [infos, stats] = await allInOrder([
      services.all('INFO', {name}),
      services.all('STATS', {name}),
    ])
    return renderInfo(matchStats(infos.instances, stats.instances).instances)
  }

  const source = wholeListSource<Service>({
    head: [
      'Name',
      'Version',
      'Instances',
      'Endpoints',
      'Requests',
      'Errors',
      'Average Time',
      'Last Error',
    ],
    layout: {main: 'Last Error', shorten: ['Name'], drop: ['Version', 'Endpoints', 'Instances']},
    orders: {
      name: undefined,
      requests: (service) => sum(service, 'num_requests'),
      errors: (service) => sum(service, 'num_errors'),
      'average time': averageNanos,
    },
    name: ({name}) => name,
    async read() {
      const {instances} = await services.all('STATS', {}).catch((error) => {
        if (error instanceof NotFoundError) return {instances: []}
        throw error
      })
      const names = [...new Set(instances.map(({name}) => name))]
      return names.map((name) => ({
        name,
        instances: instances.filter((instance) => instance.name === name),
      }))
    },
    item: (service) => {
      const {name, instances} = service
      const endpoints = instances.flatMap((instance) => instance.endpoints)
      const lastError = endpoints.map((endpoint) => endpoint.last_error).find(Boolean)
      const cells = [
        name,
        [...new Set(instances.map(({version}) => version))].join(', '),
        formatNumber(instances.length),
        formatNumber(new Set(endpoints.map((endpoint) => endpoint.name)).size),
        formatNumber(sum(service, 'num_requests')),
        formatNumber(sum(service, 'num_errors')),
        nanoDuration(averageNanos(service)),
        lastError ?? '',
      ]
      return {cells, open: () => createPage(name, () => new TextView(() => describe(name)))}
    },
  })
  return createPage('Services', () => new ListView(source))
}

/** `row` has the statistics, and is absent for a server that is down. */
type ListedServer = {name: string; row?: ReturnType<typeof serverRow>}

export function serverList(servers: Servers): BrowsePage {
  const describe = async (id: string) => {
    const {answers} = await collectAnswers(servers, {kind: 'VARZ', select: {id}, expect: 1})
    return answers.map(({server, data}) => renderServerInfo(server, data)).join('\n')
  }

  const source = wholeListSource<ListedServer>({
    head: ['Name', 'Cluster', 'Version', 'Conns', 'Subs', 'Mem', 'CPU %', 'Slow', 'Uptime', 'RTT'],
    layout: {shorten: ['Name', 'Cluster'], drop: ['RTT', 'Subs', 'Version', 'Uptime', 'CPU %']},
    orders: {
      name: undefined,
      connections: ({row}) => row?.connections ?? 0,
      memory: ({row}) => row?.mem ?? 0,
      cpu: ({row}) => Math.round(row?.cpu ?? 0),
    },
    name: ({name}) => name,
    async read() {
      const {answers, down} = await readStatistics(servers)
      const running = answers.map(serverRow).map((row) => ({name: row.name, row}))
      return [...running, ...down.map((name) => ({name}))]
    },
    item: ({name, row}) => {
      if (!row) {
        const problem = {severity: 'critical', evidence: `${name} does not answer`} as const
        return {cells: [name, '', 'down', '', '', '', '', '', '', ''], problem}
      }

      const {slow_consumers: slow} = row
      const evidence = `disconnected ${counted(slow, 'slow consumer')} since its start`
      return {
        cells: [
          name,
          row.cluster,
          row.ver,
          formatNumber(row.connections),
          formatNumber(row.subscriptions),
          bytes(row.mem),
          String(Math.round(row.cpu)),
          formatNumber(slow),
          duration(row.uptime),
          duration(row.rtt),
        ],
        problem: slow > 0 ? {severity: 'warning', evidence} : undefined,
        open: () => createPage(name, () => new TextView(() => describe(row.id))),
      }
    },
  })
  return createPage('Servers', () => new ListView(source))
}

/** Maximum number of connections that are read from each server. */
const MAX_CONNECTIONS = 1024

/** The connections of the account, or of all accounts for a user of the system account. */
export function connectionList(servers: Servers): BrowsePage {
  /** `raw` is the connection as the server reported it. */
  type Row = ReturnType<typeof connectionRow> & {raw: Json}
  const source = wholeListSource<Row>({
    head: ['CID', 'Name', 'Account', 'Address', 'Server', 'Uptime', 'In Msgs', 'Out Msgs', 'Subs'],
    layout: {
      shorten: ['Name', 'Account', 'Address', 'Server'],
      drop: ['Server', 'Address', 'Subs', 'Uptime'],
    },
    orders: {
      'out msgs': ({out_msgs}) => out_msgs,
      'in msgs': ({in_msgs}) => in_msgs,
      subs: ({subscriptions}) => subscriptions,
      name: undefined,
    },
    name: ({name, server, cid}) => `${name} ${server} ${cid}`,
    async read() {
      const options = {auth: true, subscriptions: true, limit: MAX_CONNECTIONS, sort: 'msgs_to'}
      const {answers} = await collectAnswers(servers, {kind: 'CONNZ', options, onePage: true})
      return answers.flatMap(({server, data}) =>
        (data.connections as Json[]).map((raw) => ({
          ...connectionRow(raw, server, data.now),
          raw,
        })),
      )
    },
    item: (row) => ({
      cells: [
        row.cid,
        row.name,
        accountName(row.account, row),
        row.address,
        row.server,
        nanoDuration(row.uptime),
        formatNumber(row.in_msgs),
        formatNumber(row.out_msgs),
        formatNumber(row.subscriptions),
      ],
      open: () =>
        createPage(`${row.server} ${row.cid}`, () => new TextView(async () => toJson(row.raw, 2))),
    }),
  })
  return createPage('Connections', () => new ListView(source))
}
