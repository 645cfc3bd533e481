import {describe, expect, test} from 'vitest'
import {type BalanceMember, describePlan, planBalance} from '#core/jetstream/cluster/balance.ts'
import {formatPeerNames} from '#core/jetstream/cluster/cluster-info.ts'
import {countLeaders, renderLeaders} from '#core/jetstream/cluster/leaders.ts'

test.each([
  [
    {
      name: 'C1',
      leader: 'n2',
      replicas: [
        {name: 'n3', current: true},
        {name: 'n1', current: false, offline: true},
        {name: 'n4', current: false},
      ],
    },
    'n1!, n2*, n3, n4!',
  ],
  [{name: 'C1', replicas: [{name: 'n1', current: true}]}, 'n1 (no leader)'],
  [{leader: 'alone'}, ''],
  [null, ''],
])('peerNames of %j', (cluster, names) => expect(formatPeerNames(cluster)).toBe(names))

test('leaders are counted for each server that has any, and shown as shares of the total', () => {
  const led = (leader?: string) => ({name: 'C1', leader, replicas: [{name: 'n9', current: true}]})
  const groups = [led('n2'), led('n1'), led('n2'), led(), null, {leader: 'alone'}]
  const leaders = countLeaders(groups)
  expect(leaders).toEqual([
    {server: 'n1', cluster: 'C1', led: 1},
    {server: 'n2', cluster: 'C1', led: 2},
  ])

  expect(
    String(renderLeaders(leaders, 'Consumers')),
  ).toBe(`╭─────────────────────────────────────────────╮
│              RAFT Leader Report             │
├────────┬─────────┬───────────┬──────────────┤
│ Server │ Cluster │ Consumers │ Distribution │
├────────┼─────────┼───────────┼──────────────┤
│ n1     │ C1      │         1 │ ***          │
│ n2     │ C1      │         2 │ *******      │
╰────────┴─────────┴───────────┴──────────────╯`)
})

const member = (name: string, leader: string, ...peers: string[]): BalanceMember => ({
  name,
  cluster: {
    name: 'C1',
    leader,
    replicas: peers.map((peer) => ({name: peer, current: !peer.endsWith('!')})),
  },
})
const apply = (members: BalanceMember[]) => {
  const [plan] = planBalance(members)
  const counts = new Map(plan!.leaders)
  for (const {from, to} of plan!.moves) {
    counts.set(from, counts.get(from)! - 1)
    counts.set(to, counts.get(to)! + 1)
  }
  return Object.fromEntries(counts)
}

describe('planBalance', () => {
  test('spreads leaders evenly', () => {
    const members = ['A', 'B', 'C', 'D', 'E', 'F'].map((name) => member(name, 'n3', 'n1', 'n2'))
    expect(apply(members)).toEqual({n1: 2, n2: 2, n3: 2})
    expect(describePlan(planBalance(members)[0]!)).toEqual([
      'Found cluster C1 with a balanced distribution of 2',
      'Cluster C1 has 3 available peers',
      "Nats server 'n3' is the lead of 6 entities with a offset of 4",
      "Nats server 'n1' is the lead of 0 entities with a offset of -2",
      "Nats server 'n2' is the lead of 0 entities with a offset of -2",
      '',
    ])
  })

  test('moves leaders away from one server after the other', () => {
    const members = ['A', 'B', 'C', 'D'].flatMap((name) => [
      member(`${name}1`, 'n1', 'n2', 'n3', 'n4'),
      member(`${name}2`, 'n2', 'n1', 'n3', 'n4'),
    ])
    expect(planBalance(members)[0]!.moves.map(({from}) => from)).toEqual(['n1', 'n1', 'n2', 'n2'])
  })

  test('does not change a balanced cluster', () => {
    const members = [
      member('A', 'n1', 'n2', 'n3'),
      member('B', 'n2', 'n1', 'n3'),
      member('C', 'n2', 'n1', 'n3'),
    ]
    members.push(member('D', 'n3', 'n1', 'n2'))
    expect(planBalance(members)[0]!.moves).toEqual([])
    expect(planBalance([])).toEqual([])
  })

  test('does not move the leader of a single replica, or to a server that is behind', () => {
    expect(planBalance(['A', 'B', 'C'].map((name) => member(name, 'n1')))[0]!.moves).toEqual([])
    expect(planBalance(['A', 'B', 'C'].map((name) => member(name, 'n1', 'n2!')))[0]!.moves).toEqual(
      [],
    )
  })

  test('ignores streams that are not clustered or have no leader', () => {
    const odd: BalanceMember[] = [
      {name: 'A', cluster: {leader: 'n1'}},
      {name: 'B'},
      {name: 'C', cluster: {name: 'C1'}},
    ]
    expect(planBalance(odd)).toEqual([])
  })
})
