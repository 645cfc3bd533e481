import {describe, expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'

/** A response without `meta_cluster`, from a member of a group that `oak` leads. */
function respond(name: string, position: number, peers: string[] = []): string {
  const replicas = peers.map((peer) => ({name: peer}))
  const cluster = {name: 'wood', leader: 'oak', raft_group: 'G', replicas}
  const stream = {
    name: 'PARCELS',
    cluster,
    state: {last_seq: position},
    consumer_detail: [{name: 'VAN', cluster, delivered: {consumer_seq: position}}],
  }
  return JSON.stringify({
    server: {name, id: name, ver: '2.15.0'},
    data: {account_details: [{name: 'POST', stream_detail: [stream]}]},
  })
}

describe.each(['stream-check', 'consumer-check'])('%s', (command) => {
  test.each([
    ['equal replicas', [respond('elm', 7), respond('oak', 7)], ['IN SYNC', 'IN SYNC'], 0],
    ['different replicas', [respond('elm', 2), respond('oak', 7)], ['UNSYNCED', 'IN SYNC'], 10],
    ['a single replica', [respond('oak', 7)], ['IN SYNC'], 0],
    ['only a follower', [respond('elm', 7)], ['NOT CHECKED', 'MISSING'], 10],
    ['only the leader', [respond('oak', 7, ['elm'])], ['MISSING', 'NOT CHECKED'], 10],
  ])('with %s', async (_, responses, statuses, exitCode) => {
    const {stdout, code} = await nats(`server ${command} --stdin --json`, {
      stdin: responses.join('\n'),
    })
    expect(JSON.parse(stdout)).toMatchObject(
      statuses.map((status) => ({status: expect.stringContaining(status)})),
    )
    expect(code).toBe(exitCode)
  })
})
