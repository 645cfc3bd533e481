import {readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {place, readServerConfig} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import {installedServer, needServerSince} from '#support/servers/versions.ts'

type Store = ReturnType<typeof place>

/** The operator O, with credentials for its users app and sys. */
async function init(algorithm = 'mldsa44') {
  needServerSince('2.15.4')
  const store = place()
  await store.run(
    `auth init O --alg ${algorithm}`,
    'auth user credential app.creds app APP',
    'auth user credential sys.creds sys SYSTEM',
  )
  return store
}

async function serve(store: Store, moreConfig = '') {
  const server = await startServer({config: `${readServerConfig(store.home, 'O')}\n${moreConfig}`})
  const at = `--no-context --server ${server.url}`
  const push = () => store.run(`auth account push --all --force ${at} --creds sys.creds`)
  return {server, at, push}
}

describe.each(['mldsa44', 'mldsa65', 'mldsa87'])('%s', (algorithm) => {
  test('each form of a login works', async () => {
    const store = await init(algorithm)
    const {server, at} = await serve(store, 'websocket {listen: "127.0.0.1:-1", no_tls: true}')
    const creds = readFileSync(join(store.home, 'app.creds'), 'utf8')
    const [jwt, seed] = [/^eyJ.*/m.exec(creds)![0], /^SU.*/m.exec(creds)![0]]
    rmSync(store.file('keys', 'creds'), {recursive: true})
    await store.run(`context add stored --server ${server.url} --nsc nsc://O/APP/app`)

    for (const login of [
      `${at} --creds app.creds`,
      `${at} --jwt ${jwt} --seed ${seed}`,
      `--no-context --server ${server.websocketUrl} --creds app.creds`,
      '--context stored',
    ]) {
      const {stdout, stderr, code} = await nats(`account info --trace ${login}`, store.options)
      expect([code, stdout]).toEqual([0, expect.stringContaining(store.claimsOf('APP', 'app').sub)])
      expect(stdout + stderr).not.toContain(seed)
    }
  })

  test('an nkey user logs in, and is shown by its ID', async () => {
    needServerSince('2.15.4')
    const {json, run} = place()
    await run(`auth nkey gen user --alg ${algorithm} --output my.nk`)
    const {public_key: key, id} = await json('auth nkey show my.nk')
    const {url} = await startServer({config: `authorization {users: [{nkey: ${key}}]}`})
    expect((await run(`account info --server ${url} --nkey my.nk`))[0]).toContain(`User: ${id}\n`)
  })
})

test('a server without these keys gets an explanation', async () => {
  const [{run, options}, old] = [place(), place()]
  await run('auth init O --alg mldsa44', 'auth user credential app.creds app APP')
  await old.run('auth init O')
  const {url} = await startServer({version: '2.10', config: readServerConfig(old.home, 'O')})
  const {code, stderr} = await nats(
    `pub a b --no-context --server ${url} --creds app.creds`,
    options,
  )
  expect(code).not.toBe(0)
  expect(stderr).toContain('older than 2.15.4, or has no authentication')

  const env = {NATS_SERVER_BIN: installedServer('2.10')}
  const started = await nats('server run --operator O --port 0', {...options, env})
  expect([started.code, started.stderr]).toEqual([
    1,
    expect.stringContaining('need nats-server 2.15.4'),
  ])
})

test('a subscriber reconnects with renewed credentials', async () => {
  const store = await init()
  const {server, at, push} = await serve(store)
  const running = nats.start(
    `sub news --count 1 --raw ${at} --creds app.creds --trigger 'echo ready'`,
    store.options,
  )
  await running.waitFor('stderr', /ready/)
  await store.run('auth user add next APP --alg mldsa87 --defaults --credential app.creds --force')
  await store.run('auth account edit APP --revoke app')
  await push()
  await server.restart()

  const publish = () => nats(`pub news hello ${at} --creds app.creds`, store.options)
  await expect.poll(async () => (await publish()) && running.stdout()).toContain('hello')
})

test('accounts and servers are found by their IDs, and a mixed store shares a service', async () => {
  const store = await init('mldsa65')
  await store.run(
    'auth account add OLD --alg ed25519 --defaults',
    'auth user add old OLD --defaults --credential old.creds',
    'auth account exports add time time OLD --service --activation',
    'auth account imports add time time APP --source OLD --service',
  )
  const {at, push} = await serve(store)
  await push()
  const reply = nats.start(`reply time noon ${at} --creds old.creds`, store.options)
  await reply.waitFor('stderr', /Listening/)
  expect((await store.run(`request time '' --raw ${at} --creds app.creds`))[0]).toContain('noon')

  const system = `${at} --creds sys.creds`
  const {server_id: id} = JSON.parse((await store.run(`server info ${system} --json`))[0]!)
  expect(id).toMatch(/^NPQ/)
  await store.run(
    `server info ${id} ${system}`,
    `server account info APP ${system}`,
    `auth account query APP ${system}`,
  )
})

test('a callout admits a client, and watch shows it', async () => {
  const store = await init()
  await store.run(
    'auth user add service APP --defaults --credential service.creds',
    'auth account edit APP --callout-user service --callout-xkey generate',
  )
  const {at, push} = await serve(store)
  await push()
  const start = async (line: string) => {
    const running = nats.start(`auth callout ${line} ${at} --creds service.creds`, store.options)
    await running.waitFor('stderr', /./)
    return running
  }
  const [watch] = [await start('watch'), await start('serve --account APP --allow-all')]

  await store.run(`pub a b ${at} --creds app.creds`)
  await watch.waitFor('stdout', /admitted/)
})

test('a benchmark runs on a cluster, also on an agent', async () => {
  const store = await init()
  const config = readServerConfig(store.home, 'O')
    .replace(/resolver:? \{[^}]*\}/, 'resolver: MEMORY')
    .replace(/^jetstream.*/m, '')
  const {url} = await startCluster(3, {config})
  const login = `--no-context --server ${url} --creds app.creds`
  await nats.start(`bench agent ${login}`, store.options).waitFor('stderr', /is ready for/)
  const line = `bench pub bench.news --msgs 100 --clients 3 --no-progress ${login}`
  await store.run(line, `${line} --agents 1 --timeout 1m`)
})
