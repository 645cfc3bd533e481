import {expect, test} from 'vitest'
import {startRecordingProxy} from '#support/proxies/record.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode, startServer, type TestServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

// The other side of cut-off-replica.long.test.ts.

const SYSTEMS: Record<string, (version: ServerVersion) => Promise<TestServer>> = {
  'a single server': (version) => startServer({jetstream: true, version}),
  'a leaf node': async (version) => (await startLeafNode({jetstream: true, version})).leaf,
  'a cluster': async (version) => (await startCluster(3, {version}))[0]!,
}

for (const version of ['newest', '2.10', '2.9'] as const) {
  test.each(Object.keys(SYSTEMS))(
    `the end of a stream with one replica takes one request on %s (${version})`,
    async (system) => {
      const server = await SYSTEMS[system]!(version)
      const client = await connectTo(server.url)
      await client.createStream('KV_CONFIG', {subjects: ['$KV.CONFIG.>']})

      for (const line of [
        'stream cat KV_CONFIG',
        'kv export CONFIG',
        'kv export CONFIG --history',
      ]) {
        const proxy = await startRecordingProxy(server, /STREAM\.INFO/)
        const result = await server.nats.on(() => proxy.url)(line)
        expect(result).toMatchObject({stdout: '', code: 0})
        expect(result.stderr).not.toContain('leader')
        expect(proxy.published, line).toHaveLength(1)
      }
    },
  )
}
