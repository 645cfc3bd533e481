import {expect, test} from 'vitest'
import {readAnswer, type ServerResponse} from '#core/system-api/answer.ts'
import {findMetaGroup} from '#core/system-api/meta.ts'

/** A JSZ response, shortened. */
const answer = (name: string, cluster: string, leader?: string) =>
  readAnswer(
    JSON.stringify({
      server: {name, cluster, id: name},
      data:
        leader === undefined
          ? {}
          : {meta_cluster: {name: cluster, leader, replicas: [{name: 'other'}]}},
    }),
  ) as ServerResponse

test('returns the group as its leader reports it', () => {
  const answers = [
    answer('N1', 'C1', 'N2'),
    answer('N2', 'C1', 'N2'),
    answer('N3', 'C1', ''),
    answer('N4', 'C2'),
  ]
  expect(findMetaGroup(answers)).toMatchObject({name: 'C1', leader: 'N2'})
  expect(findMetaGroup(answers.slice(2))).toBeUndefined()
})

test('refuses several leaders, as with leaf nodes, and names them', () => {
  const answers = [
    answer('N2', 'HUB', 'N2'),
    answer('N1', 'LEAF', 'N1'),
    answer('N2', 'LEAF', 'N1'),
  ]
  const message = 'there are 2 JetStream meta leaders: N1 (cluster LEAF), N2 (cluster HUB)'
  expect(() => findMetaGroup(answers)).toThrow(expect.objectContaining({message, exitCode: 8}))
})
