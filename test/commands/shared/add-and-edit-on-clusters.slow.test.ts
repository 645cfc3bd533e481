import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

/** A cluster in operator mode, with an account that has limits for one number of replicas. */
async function startHosted(tier: number) {
  const cwd = temporaryFolder()
  const init = 'auth init RENT --url nats://127.0.0.1:1 --force'
  const limits = '--js-disk 2GiB --js-streams 10 --js-stream-size-required --connections 10'
  const results = await program.each(
    [
      init,
      'auth account edit APP --no-jetstream',
      `auth account edit APP --js-tier ${tier} ${limits}`,
      'auth user add clerk APP --defaults --credential clerk.creds',
      init,
    ],
    {cwd, home: cwd},
  )
  expect(results.filter(({code}) => code !== 0)).toEqual([])

  const text = readFileSync(join(cwd, 'RENT.conf'), 'utf8')
  const trust = text.match(/^(operator|system_account).*|^resolver_preload[^}]*}/gm)!
  const cluster = await startCluster(3, {config: [...trust, 'resolver: MEMORY'].join('\n')})
  const options = {cwd, env: {NATS_CREDS: join(cwd, 'clerk.creds')}}
  const run = (line: string) => cluster.nats(line, options)
  await until(async () => (await run('stream add READY --subjects ready --defaults')).code === 0)
  return {run, shell: (script: string) => cluster.nats.shell(script, options)}
}

test('the quick start works on a free plan', async () => {
  const {shell} = await startHosted(1)
  const guide = readFileSync('docs/guides/quick-start.md', 'utf8')
  const script = [...guide.matchAll(/```bash\n([^`]*)```/g)]
    .map(([, block]) => block!)
    .filter((block) => !/server exec|context|exit|news|greet/.test(block))
    .join('')
  expect(script).toContain('nats kv add')
  const {code, stderr} = await shell(
    `set -e\n${script.replace(/^nats lint$/m, '$& || [ $? = 10 ]')}`,
  )
  expect(code, stderr).toBe(0)
})

test.each([1, 3])('defaults use the only tier of an account, R%i', async (tier) => {
  const {run} = await startHosted(tier)
  for (const [line, stream, mebibytes] of [
    ['dead-letters setup', 'DEAD_LETTERS', 64],
    ['kv add B', 'KV_B', 256],
    ['object add B', 'OBJ_B', 256],
  ] as const) {
    expect(await run(line)).toMatchObject({code: 0})
    expect(await run(line)).toMatchObject({code: 0})
    const {config} = JSON.parse((await run(`stream info ${stream} --json`)).stdout)
    expect(config.num_replicas).toBe(tier)
    expect(config.max_bytes).toBe(mebibytes * 2 ** 20)
  }
  expect((await run('kv add GIVEN --replicas 2')).stderr).toContain('(10120)')
})

describe.each(['2.9', '2.10', 'newest'] as const)('a cluster of %s', (version) => {
  test('takes a stream with sources again, on whichever server it is', async () => {
    const {nats} = await startCluster(3, {version})
    await nats('stream add ORIGIN --subjects origin --defaults')
    for (const name of 'ABCDEF') {
      const line = `stream add ${name} --source ORIGIN --defaults`
      expect((await nats.each([line, line])).map(({code}) => code)).toEqual([0, 0])
    }
    await nats.fails('stream add A --source ORIGIN --max-msgs 5 --defaults', 8, 'max_msgs')
  })

  test('is not taken for a single server behind a leaf node', async () => {
    const config = 'jetstream {domain: hub}\nleafnodes {listen: "127.0.0.1:-1"}'
    const [hub] = await startCluster(3, {version, config})
    const [, address] = /leafnode connections on (\S+)/.exec(hub!.log())!
    const {nats} = await startServer({
      version,
      jetstream: true,
      name: 'shop',
      config: `jetstream {domain: shop}
        leafnodes {remotes: [{url: "nats://${address}", account: SALES}]}
        default_js_domain: {SALES: hub}
        accounts {SALES {users: [{user: clerk}]}, TILLS {jetstream: enabled}}
        no_auth_user: clerk`,
    })
    const add = 'stream add R3 --subjects r3 --replicas 3 --defaults'
    await until(async () => (await nats(add)).code === 0)

    const cwd = temporaryFolder()
    const lines = [
      'backup stream R3 saved',
      'stream rm R3 --force',
      `${add} --dry-run`,
      'backup restore stream saved',
      'kv add B',
      'kv edit B --replicas 3 --dry-run',
      'kv edit B --replicas 3',
    ]
    const results = await nats.each(lines, {cwd})
    expect(results.map(({code}) => code)).toEqual([0, 0, 10, 0, 0, 10, 0])
  })
})

test('on server 2.10, the sizes of replicated buckets fit into the account together', async () => {
  const limits = 'max_file: 300MB, max_bytes_required: true'
  const {nats} = await startCluster(3, {
    version: '2.10',
    config: `no_auth_user: u\naccounts {A {jetstream: {${limits}}, users: [{user: u}]}}`,
  })
  await until(async () => (await nats('kv add PRICES --replicas 3')).code === 0)
  expect((await nats('object add LABELS --replicas 3')).code).toBe(0)

  const streams = await nats.json('stream ls --all')
  expect(streams).toHaveLength(2)
  const {config} = await nats.json('stream info KV_PRICES')
  expect(config.max_bytes).toBe(50 * 2 ** 20)
})
