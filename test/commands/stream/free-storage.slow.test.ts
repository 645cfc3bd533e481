import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const MIB = 1024 * 1024
const CONFIG = `
  accounts {
    FREE {jetstream: enabled, users: [{user: free}]}
    APP {jetstream {max_file: ${100 * MIB}, max_bytes_required: true}, users: [{user: app, password: p}]}
  }
  no_auth_user: free`

test.each([
  ['2.10', 70 * MIB],
  ['newest', 10 * MIB],
] as const)(
  'dry runs, default sizes and server %s agree on the free storage',
  async (version, free) => {
    const cluster = await startCluster(3, {version, config: CONFIG})
    const url = cluster[0]!.url.replace('//', '//app:p@')
    const {createStream} = await connectTo(url)
    await createStream('FIRST', {storage: 'file', num_replicas: 3, max_bytes: 30 * MIB})
    const add = (flags: string) =>
      cluster.nats(`stream add NEW --subjects new --defaults --server ${url} ${flags}`)

    expect((await add(`--max-bytes ${free + 1} --dry-run`)).stderr).toContain('10047')
    expect((await add(`--max-bytes ${free + 1}`)).stderr).toContain('10047')
    expect(await add(`--max-bytes ${free} --dry-run`)).toMatchObject({code: 10})
    // The default size counts each replica of FIRST, also where the server does not.
    expect(JSON.parse((await add('--json')).stdout)).toMatchObject({config: {max_bytes: 5 * MIB}})
  },
)
