import {expect, test} from 'vitest'
import {compareReplicas, type Replica} from '../../../../src/lib/topics/server/replicas.ts'

const replica = (server: string, leader: string, last: number, peers: string[] = []): Replica => ({
  account: 'A',
  account_id: 'A',
  stream: 'S',
  raft_group: 'G',
  server,
  leader,
  state: {last},
  peers: peers.map((name) => ({name, current: true, offline: false})),
})

/** The status on each server. */
const statuses = (...replicas: Replica[]) =>
  compareReplicas(replicas, {last: 'Last'}).flatMap((group) =>
    group.map(({server, status}) => `${server} ${status}`),
  )

test.each([
  ['all agree', [replica('b', 'a', 5), replica('a', 'a', 5)], ['a IN SYNC', 'b IN SYNC']],
  [
    'one differs from the leader',
    [replica('b', 'a', 4), replica('a', 'a', 5)],
    ['a IN SYNC', 'b UNSYNCED: Last'],
  ],
  // A replica without a leader does not count as a second leader (natscli#1466).
  ['one has no leader', [replica('a', 'a', 5), replica('b', '', 5)], ['a IN SYNC', 'b NO LEADER']],
  [
    'two are leaders',
    [replica('a', 'a', 5), replica('b', 'b', 5)],
    ['a SEVERAL LEADERS', 'b SEVERAL LEADERS'],
  ],
  ['one is missing', [replica('a', 'a', 5, ['b'])], ['a IN SYNC', 'b MISSING']],
])('%s', (_, replicas, wanted) => expect(statuses(...replicas)).toEqual(wanted))

test.each([
  [990, 1000, -1],
  [4, 3, 33.33],
  [5, 0, 100],
  [0, 5, -100],
])('%d instead of %d is a difference of %d %%', (last, leading, difference) => {
  const [[leader, follower] = []] = compareReplicas(
    [replica('a', 'a', leading), replica('b', 'a', last)],
    {
      last: 'Last',
    },
  )
  expect([leader, follower]).toMatchObject([{status: 'IN SYNC'}, {differences: {last: difference}}])
  expect(leader).not.toHaveProperty('differences')
})
