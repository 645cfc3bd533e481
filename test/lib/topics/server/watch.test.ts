import {describe, expect, test} from 'vitest'
import {nameApiRequest, RequestCounts} from '#topics/server/watch.ts'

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
