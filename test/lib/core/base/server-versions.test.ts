import {expect, test} from 'vitest'
import {
  findLevelVersion,
  isNewerThanKnown,
  isSameLevel,
  serverHas,
} from '#core/base/server-versions.ts'

test.each([
  ['snapshotWindow', '2.11.17 2.12.4', '2.12.5 2.14.0'],
  ['replicatedQueueKeepsDeadMessages', '2.10.27 2.12.4', '2.12.5 2.15.1'],
  ['raisesTtlToMarker', '2.11.1', '2.11.2 2.12.0'],
  ['sourcesWithoutDuplicateWindow', '2.11.17 2.12.15', '2.14.0'],
  ['changesMaxConsumers', '2.12.4', '2.12.5'],
  ['refusesPushPriorityGroups', '2.11.6', '2.11.7 2.12.0'],
  ['refusesScheduleConflicts', '2.12.9 2.14.1', '2.12.10 2.14.2 2.15.0-RC.1'],
  ['countsOwnReplicas', '2.11.17 2.12.8 2.14.0', '2.12.9 2.14.1 3.0.0'],
] as const)('%s is not in %s, but in %s', (behaviour, lacking, having) => {
  const all = `${lacking} ${having}`.split(' ')
  expect(all.filter((version) => serverHas(version, behaviour)).join(' ')).toBe(having)
})

test('series 2.12 has two API levels', () => {
  expect([0, 2, 3].map(findLevelVersion)).toEqual([undefined, '2.12.0', '2.12.5'])
  expect(isSameLevel('2.12.5', '2.12.15')).toBe(true)
  expect(isSameLevel('2.12.0', '2.12.15')).toBe(false)
  expect(isSameLevel('2.9.0', '2.10.27')).toBe(false)
})

test('only a later series is newer than the known ones', () => {
  expect(['2.9.25', '2.15.30', '2.16.0'].filter(isNewerThanKnown)).toEqual(['2.16.0'])
})
