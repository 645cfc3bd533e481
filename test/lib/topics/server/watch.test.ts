import {describe, expect, test} from 'vitest'
import type {ServerResponse} from '#core/system-api/answer.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {nameApiRequest, Poller, RequestCounts} from '#topics/server/watch.ts'

describe('names of API requests', () => {
  const all = {consumers: true, compact: true}
  test.each([
    ['$JS.API.STREAM.INFO.ORDERS', all, 'STREAM.INFO.ORDERS'],
    ['$JS.API.STREAM.INFO.ORDERS', {...all, compact: false}, '$JS.API.STREAM.INFO.ORDERS'],
    ['$JS.API.CONSUMER.INFO.ORDERS.C', all, 'CONSUMER.INFO.ORDERS.C'],
    ['$JS.API.CONSUMER.INFO.ORDERS.C', {...all, consumers: false}, 'CONSUMER.INFO.ORDERS.*'],
    [
      '$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.C',
      {...all, consumers: false},
      'CONSUMER.DURABLE.CREATE.ORDERS.*',
    ],
    [
      '$JS.API.CONSUMER.CREATE.ORDERS.C.orders.new',
      {...all, consumers: false},
      'CONSUMER.CREATE.ORDERS.*',
    ],
    ['$JS.API.CONSUMER.LIST.ORDERS', {...all, consumers: false}, 'CONSUMER.LIST.ORDERS'],
  ])('%s with %j', (subject, naming, request) => {
    expect(nameApiRequest(subject, naming)).toBe(request)
  })
})

test('counts requests over a sliding period', () => {
  const counts = new RequestCounts(60_000)
  const info = {account: 'my app', request: 'STREAM.INFO.S'}
  const list = {account: 'my app', request: 'STREAM.LIST'}
  counts.add(info, 0)
  counts.add(info, 30_000)
  counts.add(list, 30_000)
  expect(counts.list(59_000)).toEqual([
    {...info, requests: 2},
    {...list, requests: 1},
  ])
  expect(counts.list(61_000)).toEqual([
    {...info, requests: 1},
    {...list, requests: 1},
  ])
  expect(counts.list(91_000)).toEqual([])
})

test('the earlier id of a restarted server is not a missing server', async () => {
  const ids = ['before', 'after']
  const ask: Servers['ask'] = async (_, read) => {
    const id = ids.shift()
    read({server: {name: 'N1', id}} as ServerResponse)
    return {faults: id === 'after' ? [{problem: 'first'}, {problem: 'second'}] : [], serverCount: 0}
  }
  const poller = new Poller({ask}, {kind: 'STATSZ'}, () => 0)
  await poller.next()
  expect((await poller.next()).missing).toHaveLength(1)
})
