import {expect, test} from 'vitest'
import {type AnswerFault, NO_ANSWER, type ServerResponse} from '#core/system-api/answer.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {sampleReplicas} from '#topics/server/replica-samples.ts'
import {streamReplicas} from '#topics/server/replicas.ts'

type Round = {names: string[]; faults?: AnswerFault[]; meta?: object}

/** Each request gets the next round. The replicas differ until no round is left. */
function sample(...rounds: Round[]) {
  const ask: Servers['ask'] = async (_, read) => {
    const {names, faults = [], meta = {}} = rounds.shift()!
    const data = {meta_cluster: meta, account_details: [{stream_detail: [{name: 'S'}]}]}
    for (const name of names) read({server: {name}, data} as unknown as ServerResponse)
    return {faults, serverCount: 0}
  }
  return sampleReplicas({ask}, {read: streamReplicas, needsAnotherSample: () => rounds.length > 0})
}

const fault = {server: 'b', problem: NO_ANSWER}

test('a server that fails in a later round is reported, and that round is not used', async () => {
  const result = await sample({names: ['a', 'b']}, {names: ['a'], faults: [fault]})
  expect(result).toMatchObject({faults: [], laterFaults: [fault], histories: [{length: 1}]})
})

test('a server that has failed from the start does not end the sampling', async () => {
  const round = {names: ['a'], faults: [fault]}
  const result = await sample(round, round)
  expect(result).toMatchObject({faults: [fault], laterFaults: [], histories: [{length: 2}]})
})

test('a round is not used if another server answers in place of a former one', async () => {
  const result = await sample({names: ['a', 'b']}, {names: ['a', 'c']})
  expect(result).toMatchObject({laterFaults: [], histories: [{length: 1}]})
})

test.each([
  ['', ['peer x1', undefined]],
  ['a', []],
])('the absent members of a meta group with the leader "%s"', async (leader, names) => {
  const replicas = [{name: 'Server name unknown at this time (peerID: x1)'}]
  const {absentMembers} = await sample({names: ['a'], meta: {leader, cluster_size: 3, replicas}})
  expect(absentMembers.map(({server}) => server)).toEqual(names)
})
