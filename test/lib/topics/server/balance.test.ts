import {expect, test} from 'vitest'
import {readAnswer, type ServerResponse} from '#core/system-api/answer.ts'
import {planClusters, type ServerLoad} from '#topics/server/balance.ts'

/** A server with connections 0, 1, …; the first is idle longest. */
function load(name: string, cluster: string, count: number): ServerLoad {
  const {server} = readAnswer(JSON.stringify({server: {name, cluster}, data: {}})) as ServerResponse
  return {
    server,
    count,
    closable: Array.from({length: count}, (_, cid) => ({cid, age: 1000 - cid, idle: 1000 - cid})),
  }
}

const closed = (loads: ServerLoad[], elapsed?: number) =>
  planClusters(loads, elapsed).flatMap(({servers}) =>
    servers.map(({cidsToClose}) => cidsToClose.length),
  )

test.each([
  ['100 and none become 50 each', [load('a', 'C', 100), load('b', 'C', 0)], [50, 0]],
  ['50 each stay', [load('a', 'C', 50), load('b', 'C', 50)], [0, 0]],
  ['55 and 45, 10 % above the mean, stay', [load('a', 'C', 55), load('b', 'C', 45)], [0, 0]],
  ['56 and 44 become 50 each', [load('a', 'C', 56), load('b', 'C', 44)], [6, 0]],
  ['each cluster is balanced separately', [load('a', 'C', 100), load('b', 'D', 10)], [0, 0]],
  ['servers without a cluster are ignored', [load('a', '', 100), load('b', '', 0)], []],
])('%s', (_, loads, wanted) => expect(closed(loads)).toEqual(wanted))

test('closes reconnected clients first, then those idle longest', () => {
  const loads = [load('a', 'C', 4), load('b', 'C', 0)]
  expect(planClusters(loads)[0]!.servers[0]!.cidsToClose).toEqual([0, 1])
  expect(planClusters(loads, 998)[0]!.servers[0]!.cidsToClose).toEqual([3, 0])
})
