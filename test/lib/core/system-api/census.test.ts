import {expect, test} from 'vitest'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {Census} from '#core/system-api/census.ts'

/** Its name, the seconds since its start, its count of servers, and the names of its routes. */
type Server = [name: string, uptime: number, count: number, routes?: string[]]

function takeCensus(servers: Server[], members: string[] = []): Census {
  const census = new Census()
  const [leader = '', ...followers] = members
  for (const [name, uptime, count, routes = []] of servers) {
    const data = {
      start: new Date(0).toISOString(),
      active_servers: count,
      routes: routes.map((name) => ({name})),
      jetstream: {meta: {leader, replicas: followers.map((name) => ({name}))}},
    }
    const server = {name, id: name, time: new Date(uptime * 1000).toISOString()}
    census.add({server, data} as unknown as ServerResponse)
  }
  return census
}

// biome-ignore format: a table
test.each<[string, Server[], string[], number, string[]]>([
  ['all answer', [['a', 90, 3], ['b', 80, 3], ['c', 70, 3]], [], 3, []],
  ['c was killed', [['a', 90, 3], ['b', 80, 3]], [], 3, []],
  ['c was killed and is back', [['a', 90, 4], ['b', 80, 4], ['c', 5, 3]], [], 3, []],
  ['all were killed in turn', [['a', 30, 5], ['b', 20, 4], ['c', 10, 3]], [], 3, []],
  ['b and c were killed, and c is back', [['a', 90, 4], ['c', 5, 2]], [], 3, []],
  ['b was killed after c was back', [['a', 90, 4], ['c', 5, 3]], [], 3, []],
  ['b hangs, and c has just started', [['a', 90, 3, ['b', 'c']], ['c', 1, 2]], [], 3, ['b']],
  ['member c was killed twice', [['a', 90, 5], ['b', 80, 5], ['c', 5, 3]], ['a', 'b', 'c'], 3, []],
  ['member b was killed, then c restarted', [['a', 90, 3], ['c', 5, 2]], ['a', 'b', 'c'], 3, ['b']],
  ['the leader was killed', [['b', 90, 3], ['c', 80, 3]], ['a', 'b', 'c'], 3, ['a']],
])('%s', (_, servers, members, count, missing) => {
  const census = takeCensus(servers, members)
  expect({count: census.count(), missing: census.listMissing()}).toEqual({count, missing})
})
