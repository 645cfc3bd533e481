import {expect, test} from 'vitest'
import type {Finding} from '#core/output/layout/findings.ts'
import {findCause} from '#topics/diagnosis/doctor/cause.ts'
import type {System} from '#topics/diagnosis/system/system.ts'

const group = (answered: number) => ({size: 3, members: Array(answered).fill({}), peers: []})
const stream = (name: string, answered: number) => ({
  ...group(answered),
  name,
  account: 'A',
  consumers: new Map([['C', {}]]),
})

const system = {
  routes: new Map(),
  meta: new Map([
    ['hub', group(2)],
    ['leaf', group(3)],
  ]),
  streams: [stream('HIT', 1), stream('WHOLE', 3), stream('N3', 3)],
  unhealthy: [
    {server: 'N1', reasons: ["JetStream stream 'A > HIT' is not current: group node unhealthy"]},
    {server: 'N2', reasons: ["JetStream stream 'A > X' could not be recovered"]},
  ],
} as unknown as System

const finding = (check: string, object: string, evidence = 'is wrong'): Finding => ({
  check,
  severity: 'critical',
  object,
  evidence,
})
const DOWN = [finding('servers', 'N3'), finding('offline', 'LOST in account A')]

test.each([
  [finding('meta', 'domain hub'), true],
  [finding('meta', 'domain leaf'), false],
  [finding('streams', 'HIT in account A'), true],
  [finding('streams', 'WHOLE in account A'), false],
  [finding('leader', 'C of HIT in account A'), true],
  [finding('leader', 'C of WHOLE in account A'), false],
  [finding('replicas', 'HIT in account A', 'N3 is offline'), true],
  [finding('replicas', 'HIT in account A', 'N2 is 900 operations behind'), false],
  [finding('replicas', 'N3 in account A', 'N30 is 900 operations behind'), false],
  [finding('members', 'N3'), true],
  [finding('members', 'N2'), false],
  [finding('routes', 'N1 and N2'), false],
  [finding('health', 'N1'), true],
  [finding('health', 'N2'), false],
  [finding('blocked', 'C of HIT in account A'), false],
  [finding('certificates', 'N3'), false],
])('%j follows from a stopped server: %s', (other, isEffect) => {
  expect(findCause([...DOWN, other], system)?.findings.includes(other)).toBe(isEffect)
})

test('there is no cause while all servers answer', () => {
  expect(findCause([finding('streams', 'HIT in account A')], system)).toBeUndefined()
})
