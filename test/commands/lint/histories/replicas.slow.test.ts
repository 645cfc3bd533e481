import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const STARTS = {
  all: {},
  new: {},
  last: {},
  last_per_subject: {filter_subject: 's.>'},
  by_start_sequence: {opt_start_seq: 2},
  by_start_time: {opt_start_time: '2020-01-01T00:00:00Z'},
}

async function readLastSequence(httpUrl?: string): Promise<number | undefined> {
  const response = await fetch(`${httpUrl}/jsz?streams=true`)
  const {account_details: accounts} = JSON.parse(await response.text())
  return accounts?.[0]?.stream_detail?.[0]?.state.last_seq
}

// With replicas, servers report the position that a consumer has stored, which can lack its start.
test.each(['newest', '2.10', '2.9'] as const)(
  'replicated consumers that begin on a full stream miss only what it deletes later, on server %s',
  async (version) => {
    const cluster = await startCluster(3, {version})
    const {url, nats} = cluster
    const client = await connectTo(url)
    const listSkipped = async (): Promise<string[]> => {
      const {findings} = await nats.json('lint --check skipped --fail-on never')
      return findings.map(({object, evidence}: Record<string, string>) => `${object} ${evidence}`)
    }

    await client.createStream('S', {num_replicas: 3, max_msgs: 10})
    await client.storeNumbers('s.a', 30)
    // Each replica of a consumer takes its start from the messages that its own server has.
    for (const {httpUrl} of cluster) await expect.poll(() => readLastSequence(httpUrl)).toBe(30)
    for (const [policy, start] of Object.entries(STARTS)) {
      const config = {
        durable_name: policy,
        deliver_policy: policy,
        ack_policy: 'explicit',
        ...start,
      }
      await client.api(`CONSUMER.DURABLE.CREATE.S.${policy}`, {stream_name: 'S', config})
    }
    expect(await listSkipped()).toEqual([])

    await client.storeNumbers('s.a', 4)
    await expect
      .poll(listSkipped)
      .toEqual(
        ['all', 'by_start_sequence', 'by_start_time'].map((name) =>
          expect.stringContaining(`S > ${name} has missed 4 messages`),
        ),
      )
  },
)
