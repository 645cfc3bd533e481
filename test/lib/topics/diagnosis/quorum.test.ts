import {expect, test} from 'vitest'
import {withoutQuorum} from '#topics/diagnosis/system/rules.ts'
import type {RaftGroup} from '#topics/diagnosis/system/system.ts'

const group = (...online: boolean[]) =>
  ({
    size: 3,
    leader: 'n1',
    members: [{name: 'n1', leader: 'n1'}],
    peers: online.map((isOnline, i) => ({name: `n${i + 2}`, isOnline})),
  }) as RaftGroup

test('a lost quorum is reported while the leader has not stepped down yet', () => {
  expect(withoutQuorum('ORDERS', group(false, false))).toMatchObject([
    {object: 'ORDERS', evidence: '1 of 3 members online, 2 needed'},
  ])
})

test('a leader with one of two peers has a quorum', () => {
  expect(withoutQuorum('ORDERS', group(true, false))).toEqual([])
})
