import {expect, test} from 'vitest'
import {compareReplicas, type History, type Sample} from '#topics/server/replica-comparison.ts'
import type {Figures, ReplicaReport} from '#topics/server/replicas.ts'

const replica = (
  server: string,
  leader: string,
  last: number,
  peers: string[] = [],
): ReplicaReport => ({
  replica: {
    account: 'A',
    account_id: 'A',
    stream: 'S',
    raft_group: 'G',
    server,
    leader,
    peers: peers.map((name) => ({name, current: true, offline: false})),
  },
  scope: '',
  figures: {last},
  unreliableFigures: [],
})

/** The status on each server. */
const statuses = (...replicas: ReplicaReport[]) =>
  compareReplicas([replicas as Sample], {last: 'Last'}).map(
    ({server, status}) => `${server} ${status}`,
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
  ['one is missing', [replica('a', 'a', 5, ['b'])], ['a NOT CHECKED', 'b MISSING']],
])('%s', (_, replicas, wanted) => expect(statuses(...replicas)).toEqual(wanted))

test.each([
  [990, 1000, -1],
  [4, 3, 33.33],
  [5, 0, 100],
  [0, 5, -100],
])('%d instead of %d is a difference of %d %%', (last, leading, difference) => {
  const [leader, follower] = compareReplicas(
    [[replica('a', 'a', leading), replica('b', 'a', last)]],
    {
      last: 'Last',
    },
  )
  expect([leader, follower]).toMatchObject([{status: 'IN SYNC'}, {differences: {last: difference}}])
  expect(leader).not.toHaveProperty('differences')
})

// Each sample is the last sequence and the number of messages, the oldest first.
test.each([
  ['is always a little behind', '10:10 20:20 30:30 40:40', '8:8 18:18 28:28 38:38', 'IN SYNC'],
  ['always answers later', '10:10 20:20 30:30 40:40', '11:11 21:21 31:31 41:41', 'IN SYNC'],
  ['removes finished work later', '10:0 20:2 30:1 40:0', '9:3 20:5 28:4 39:3', 'IN SYNC'],
  ['has caught up', '10:10 10:10', '2:2 10:10', 'IN SYNC'],
  ['stands still', '10:5 20:5 30:5 40:5', '9:5 9:5 9:5 9:5', 'UNSYNCED: Last'],
  ['is far behind', '100:5 110:5 120:5', '10:5 20:5 30:5', 'UNSYNCED: Last'],
  ['lacks a key of a busy bucket', '10:5 20:5 30:5', '9:4 19:4 29:4', 'UNSYNCED: Messages'],
  [
    'lacks a message of a growing stream',
    '10:10 20:20 30:30 40:40',
    '10:9 20:19 30:29 40:39',
    'UNSYNCED: Messages',
  ],
])('a replica that %s', (_, leading, own, status) => {
  const read = (samples: string, i: number): Figures => {
    const [last_seq = 0, messages = 0] = samples.split(' ')[i]!.split(':').map(Number)
    return {last_seq, messages}
  }
  const history = own.split(' ').map((_, i) => [
    {...replica('a', 'a', 0), figures: read(leading, i)},
    {...replica('b', 'a', 0), figures: read(own, i)},
  ])
  const compared = compareReplicas(history.reverse() as History, {
    last_seq: 'Last',
    messages: 'Messages',
  })
  expect(compared).toMatchObject([{status: 'IN SYNC'}, {status}])
})

test.each([
  [true, 'IN SYNC'],
  [false, 'UNSYNCED: Last'],
])('stale figures of a replica with current=%s: %s', (current, status) => {
  const leader = replica('a', 'a', 5)
  leader.replica.peers = [{name: 'b', current, offline: false}]
  expect(statuses(leader, {...replica('b', 'a', 0), mayBeStale: true})).toContain(`b ${status}`)
})
