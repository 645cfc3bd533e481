import {expect, test} from 'vitest'
import type {ClusterInfo, PeerInfo} from '#core/jetstream/api/cluster.ts'
import {
  clusterRows,
  formatPeerNames,
  replicaWarnings,
  stuckMoveWarning,
} from '#core/jetstream/cluster/cluster-info.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {diagnose} from '#topics/diagnosis/doctor/doctor.ts'
import {readSystem} from '#topics/diagnosis/system/system.ts'
import {checkPeers} from '#topics/diagnosis/thresholds/replicas.ts'

// The states that a new replica goes through on nats-server 2.15, some for only a few milliseconds.
const PENDING = {name: 'n2', current: false, active: 0, pending: true}
const ADDED = {name: 'n2', current: true, active: 1e6}
const COPYING = {name: 'n2', current: false, active: 1e6, lag: 19_999}
const UNSEEN = {name: 'n2', current: false, active: 0}

const NOW = Date.parse('2026-01-01T12:00:00Z')
const settled = (peer: PeerInfo): ClusterInfo => ({name: 'C', leader: 'n1', replicas: [peer]})
const moving = (peer: PeerInfo, seconds = 1, status = {}): ClusterInfo => ({
  ...settled(peer),
  desired: {
    created: new Date(NOW - seconds * 1000).toISOString(),
    replicas: [{name: 'n1'}, {name: 'n2'}],
    status,
  },
})

test.each([
  [moving(PENDING), 'critical: 1 replica with an unknown lag: n2'],
  [{...moving(PENDING), replicas: null}, 'critical: 1 replica with an unknown lag: n2'],
  [moving(ADDED), 'warning: replicas may be behind until the move has ended'],
  [moving(COPYING), 'critical: 1 replica behind: n2 by 19,999'],
  [settled(UNSEEN), 'critical: 1 replica with an unknown lag: n2'],
  [settled({...UNSEEN, current: true}), 'critical: 1 replica with an unknown lag: n2'],
  [settled(ADDED), 'ok: replicas are current'],
])('the lag of %j is %s', (cluster, expected) => {
  const {statuses} = checkPeers('stream', {cluster}, {'peer-lag-critical': 1})
  expect(statuses.map(({level, text}) => `${level}: ${text}`)).toEqual([expected])
})

test('a pending replica is neither a peer nor silent', () => {
  const thresholds = {'peer-expect': 2, 'peer-seen-critical': 1000}
  const {statuses} = checkPeers('consumer', {cluster: moving(PENDING)}, thresholds)
  expect(statuses.map(({text}) => text)).toEqual(['1 peer of expected 2', 'replicas are active'])
})

test.each([
  [moving(PENDING), 'n2, joining (pending)', 'n1*, n2+ (moving)'],
  [moving({...PENDING, name: 'n3'}), 'n3, leaving (pending)', 'n1*, n3! (moving)'],
  [moving(UNSEEN), 'n2, catching up', 'n1*, n2+ (moving)'],
])('%j is shown as %s, without a warning', (cluster, state, names) => {
  expect(clusterRows(cluster, 'Group', NOW).at(-1)).toEqual(['Replica', state])
  expect(formatPeerNames(cluster, NOW)).toBe(names)
  expect(replicaWarnings(cluster)).toEqual([])
})

test.each([
  [moving(COPYING, 3600), undefined],
  [moving(PENDING, 3600, {type: 'catchup'}), undefined],
  [moving(PENDING, 1, {type: 'quorum'}), undefined],
  [moving(PENDING, 60, {type: 'quorum', description: 'waiting for quorum'}), 'waiting for quorum'],
  [moving(COPYING, 1, {err: 'no space left'}), 'no space left'],
  [moving({...COPYING, offline: true}), 'n2 is offline'],
  [moving({...COPYING, active: 20e9}, 60), 'n2 does not answer'],
  [moving(UNSEEN, 60), 'n2 does not answer'],
  [moving({...UNSEEN, name: 'n3', offline: true}, 60), undefined],
])('%j is held up by: %s', (cluster, obstacle) => {
  expect(stuckMoveWarning(cluster, NOW)).toBe(obstacle && `is stuck moving to n1, n2: ${obstacle}`)
})

/** Diagnoses a stream whose new replica calls itself unhealthy. */
async function diagnoseStream(cluster: ClusterInfo) {
  const error = "JetStream stream 'A > S' is not current: stream catching up"
  const stream = {name: 'S', config: {name: 'S'}, state: {}, cluster}
  const answers: {[kind: string]: object} = {
    HEALTHZ: {status: 'error', errors: [{account: 'A', stream: 'S', error}]},
    JSZ: {account_details: [{name: 'A', stream_detail: [stream]}]},
  }
  const system = await readSystem(async ({kind}, read) => {
    const server = {name: kind === 'JSZ' ? 'n1' : 'n2', time: new Date(NOW).toISOString()}
    if (answers[kind]) read({server, data: answers[kind]} as ServerResponse)
    return []
  })

  const {findings, notes} = diagnose(
    system,
    ['streams', 'health', 'replicas', 'stuck-moves', 'moves'],
    {usage: 1, expiry: 0},
  )
  return {findings: findings.map(({check}) => check), notes: notes.map(({evidence}) => evidence)}
}

test.each([PENDING, UNSEEN, COPYING])('doctor only notes a move to %j', async (peer) => {
  expect(await diagnoseStream(moving(peer))).toEqual({findings: [], notes: ['moving to n1, n2']})
})

test('doctor reports a replica that is behind if no move explains it', async () => {
  expect((await diagnoseStream(settled(COPYING))).findings).toEqual(['health', 'replicas'])

  const stuck = moving(COPYING, 1, {err: 'no space left'})
  expect(await diagnoseStream(stuck)).toEqual({findings: ['health', 'stuck-moves'], notes: []})
})
