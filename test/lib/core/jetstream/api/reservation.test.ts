import {expect, test} from 'vitest'
import {findReservable} from '#core/jetstream/api/reservation.ts'

const account = {limits: {max_storage: 90}}
const replicated = {name: 'NEW', num_replicas: 3}

test.each([
  ['2.9.10', 30],
  ['2.10.27', 90],
  ['2.11.17', 90],
  ['2.12.4', 90],
  ['2.12.9', 30],
  ['2.14.0', 90],
  ['2.15.1', 30],
])('server %s allows three replicas of %i bytes with a limit of 90', (version, size) => {
  expect(findReservable(account, version, replicated, [])).toBe(size)
})

test('where the rule is not known, a check takes the milder one, and a hint the stricter', () => {
  const others = [{name: 'OLD', num_replicas: 1, max_bytes: 20}]
  expect(findReservable(account, '2.11.17', replicated, others)).toBe(70)
  expect(findReservable(account, '2.11.17', replicated, others, 'accepted')).toBe(30)
})
