import {existsSync, mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'
import {findStoreUser} from '#topics/server-run/store-users.ts'

const binary = installedServer('newest')
const CONFIG = '--config conf/dev.conf'
const PLAIN = 'jetstream {store_dir: data}'
const PARTS = {
  'conf/parts/all.conf': 'include ./more.conf',
  'conf/parts/more.conf': 'DIR: data\njetstream {store_dir: $DIR, domain: dev}',
  'conf/parts/inner.conf': 'DIR: data\nstore_dir: $DIR',
}

function prepare(config: string) {
  const cwd = realpathSync(temporaryFolder())
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(cwd, name)), {recursive: true})
    writeFileSync(join(cwd, name), text)
  }
  write('conf/dev.conf', `host: 127.0.0.1\n${config}\n`)
  for (const [name, text] of Object.entries(PARTS)) write(name, text)

  const options = {cwd, env: {NATS_SERVER_BIN: binary, DATA: 'data'}}
  return {
    cwd,
    options,
    write,
    exec: (flags = '', line = 'kv add B') =>
      nats.shell(`nats server exec ${CONFIG} ${flags} -- nats ${line}`, options),
    hasBucket: (folder: string) => existsSync(join(cwd, folder, 'jetstream/$G/streams/KV_B')),
    /** Starts a server as its users do. */
    async serve(args: string, before = '') {
      const script = `${before} exec "$NATS_SERVER_BIN" -a 127.0.0.1 -p -1 ${args}`
      const server = nats.startShell(script, options)
      await server.waitFor('stderr', /Server is ready/)
      return server
    },
  }
}

test.each([
  'jetstream {store_dir: "./data", domain: dev}',
  "JetStream = {\r\n  # store: no\r\n  Store 'data' // here\r\n  domain = dev\r\n}",
  '{"jetstream": {"storedir": "data", "domain": "dev"}}',
  'store_dir: data\njetstream {domain: dev}',
  'DIR: data; NAME: dev\njetstream {store_dir: $DIR, domain: $NAME}',
  'jetstream {store_dir: $DATA, domain: dev, limits {max_ack_pending: 5}}',
  'JS {store_dir: data, domain: dev}\njetstream: $JS',
  'jetstream {store_dir: first}\ninclude parts/all.conf',
  'jetstream {\n  include "parts/inner.conf"\n  domain: dev\n}',
])('names the folder of the file, which --store-dir replaces: %j', async (config) => {
  const {cwd, exec, hasBucket} = prepare(config)
  const moved = await exec(`--store-dir 'o "ther'`, 'kv add B --js-domain dev')
  expect(moved).toMatchObject({code: 0, stderr: ''})
  expect([hasBucket('o "ther'), existsSync(join(cwd, 'data'))]).toEqual([true, false])

  const stderr = expect.stringContaining(`in ${cwd}/data, the store_dir of conf/dev.conf`)
  expect(await exec()).toMatchObject({code: 0, stderr})
  expect(hasBucket('data')).toBe(true)
  expect(await exec('--jetstream', 'kv ls --names')).toMatchObject({stdout: 'B\n', stderr})
})

test.each([
  ['jetstream: enabled', ''],
  ['jetstream {max_mem: 1M} # store_dir: data', '--jetstream'],
  ['jetstream {store_dir: $TMPDIR}', '--jetstream'],
  ['', '--jetstream'],
])('the data is temporary with %j %s', async (config, flags) => {
  const {exec} = prepare(config)
  expect(await exec(flags)).toMatchObject({code: 0, stderr: ''})
  expect(await exec(flags, 'kv info B')).toMatchObject({code: 3})
})

test.each(['store_dir: data', 'jetstream {store_dir: data, enabled: false}'])(
  'only --jetstream uses the folder of %j',
  async (config) => {
    const {exec, hasBucket} = prepare(config)
    expect(await exec('', 'rtt')).toMatchObject({code: 0, stderr: ''})
    expect((await exec('--jetstream')).stderr).toContain('the store_dir of')
    expect(hasBucket('data')).toBe(true)
  },
)

test('the server reports a file that is not understood', async () => {
  const {code, stderr} = await prepare('jetstream {store_dir: data').exec()
  expect(stderr).toMatch(/not checked whether conf\/dev.conf sets store_dir.*Parse error/s)
  expect(code).toBe(1)
})

test('the servers of a cluster each get a folder, which no second cluster can use', async () => {
  const {cwd, exec} = prepare(PLAIN)
  expect((await exec('--cluster 2', `server run ${CONFIG} --cluster 2 --port 0`)).code).toBe(8)
  expect(existsSync(join(cwd, 'data/local-2/jetstream'))).toBe(true)
})

test('server run names the folder, and reloads the file despite --store-dir', async () => {
  const {options, write, exec} = prepare(PLAIN)
  const plain = nats.start(`server run ${CONFIG} --port 0`, options)
  await plain.waitFor('stderr', /the store_dir of.*the data is kept in data/s)

  const moved = nats.start(
    `server run ${CONFIG} --port 0 --store-dir other --json --trace`,
    options,
  )
  await moved.waitFor('stdout', /\n/)
  write('conf/dev.conf', `host: 127.0.0.1\n${PLAIN}\nmax_payload: 4096\n`)
  process.kill(JSON.parse(moved.stdout()).servers[0].pid, 'SIGHUP')
  await moved.waitFor('stderr', /Reloaded: max_payload = 4096/)
  expect((await exec('--store-dir other')).code).toBe(8)
})

describe('the folder of a running server', () => {
  test.each([
    ['-c conf/dev.conf', ''],
    ['-js --store_dir=../data', 'cd conf;'],
    ['--jetstream -sd link', ''],
  ])('is refused until it stops: %s', async (args, before) => {
    const {cwd, exec, serve, hasBucket} = prepare(PLAIN)
    mkdirSync(join(cwd, 'data'))
    symlinkSync('data', join(cwd, 'link'))
    const server = await serve(args, before)
    const {pid} = server.child
    const stderr = expect.stringContaining(`(process ID ${pid}) uses the data in ${cwd}/data`)
    expect(await exec()).toMatchObject({code: 8, stderr})
    expect((await exec('--store-dir data/jetstream')).code).toBe(8)
    expect((await exec('--cluster 2')).code).toBe(8)
    expect(hasBucket('data')).toBe(false)
    expect((await exec('--store-dir other')).code).toBe(0)

    server.kill('SIGKILL')
    await server.done
    expect((await exec()).code).toBe(0)
  })

  testOnLinux('/proc', 'depends on the variables of that server', async () => {
    const {exec, serve} = prepare('jetstream {store_dir: $DATA}')
    await exec()
    await serve('-c conf/dev.conf', 'DATA=other')
    await serve('-js', 'TMPDIR="$PWD"')
    const results = await Promise.all([exec(), exec('--store-dir other'), exec('--store-dir nats')])
    expect(results.map(({code}) => code)).toEqual([0, 8, 8])
  })

  testOnLinux('/proc', 'is found by an open file if its configuration is gone', async () => {
    const {cwd, exec, serve} = prepare(PLAIN)
    await exec()
    // The server closes its own files after some seconds.
    const open = `3<'data/jetstream/$G/streams/KV_B/meta.inf'`
    await serve(`-c gone.conf ${open}`, 'cp conf/dev.conf gone.conf;')
    rmSync(join(cwd, 'gone.conf'))
    expect((await exec()).code).toBe(8)
  })

  test('is found with the tools of macOS; Windows does not claim that it is free', async (t) => {
    t.skip((await nats.shell('command -v ps && command -v lsof')).code !== 0)
    const {cwd, serve} = prepare(PLAIN)
    const {child} = await serve('-c conf/dev.conf')
    const folders = [join(cwd, 'data')]
    expect(await findStoreUser(folders, binary, 'darwin')).toBe(child.pid)
    await expect(findStoreUser(folders, binary, 'win32')).rejects.toThrow('Windows')
  })
})
