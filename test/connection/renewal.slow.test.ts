import {copyFileSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {operatorAuth, secretFile, tokenAuth} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startBalancer} from '#support/proxies/balancer.ts'
import {nats} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const old = await certificateAuthority('Old')
const renewed = await certificateAuthority('New')
const client = await old.issue('client')
const mutual = await startServer({
  config: tlsConfig(await old.issue('server'), {ca: old.ca, verify: true}),
})
const operator = operatorAuth()
const withJwts = await startServer({config: operator.config})
const creds = await secretFile('user.creds', operator.user().creds)
const withToken = await startServer({config: tokenAuth('first')})

/** Starts `nats reply` behind a load balancer. */
async function startWorker(server: {port: number}, flags: string) {
  const entry = await startBalancer(server)
  const worker = nats.startShell(`exec nats reply work done -s ${entry.url} ${flags}`)
  await worker.waitFor('stderr', /Listening/)
  const moveTo = (target: {port: number}) => {
    entry.target = target
    entry.cut()
  }
  return {worker, moveTo}
}

test('a context saves a relative file:// location as an absolute one', async () => {
  const home = temporaryFolder()
  const cwd = temporaryFolder('100% #')
  writeFileSync(join(cwd, 'token'), 'first')
  await nats(`context add saved --server ${withToken.url} --token file://token`, {home, cwd})
  expect(await nats('pub a b --context saved', {home})).toMatchObject({code: 0})
})

describe('a running command', () => {
  test('uses renewed TLS files, and outlasts each step of their renewal', async () => {
    const folder = temporaryFolder()
    const [ca, cert, key] = ['ca', 'cert', 'key'].map((name) => join(folder, name)) as string[]
    copyFileSync(old.ca, ca!)
    copyFileSync(client.cert, cert!)
    copyFileSync(client.key, key!)
    const next = await startServer({
      config: tlsConfig(await renewed.issue('server'), {ca: renewed.ca, verify: true}),
    })
    const {worker, moveTo} = await startWorker(
      mutual,
      `--tlsca ${ca} --tlscert ${cert} --tlskey ${key}`,
    )

    writeFileSync(ca!, '')
    moveTo(next)
    await worker.waitFor('stderr', /Cannot reconnect .*: --tlsca: .* is empty/)

    const nextClient = await renewed.issue('client')
    copyFileSync(renewed.ca, ca!)
    copyFileSync(nextClient.cert, cert!)
    await worker.waitFor('stderr', /Cannot reconnect .*: --tlskey: .* is not the key of the cert/)

    copyFileSync(nextClient.key, key!)
    await worker.waitFor('stderr', /Reconnected/)
    await expect
      .poll(() =>
        next.nats(`request work now --raw --tlsca ${ca} --tlscert ${cert} --tlskey ${key}`),
      )
      .toMatchObject({code: 0, stdout: 'done\n'})
  })

  test('gives its programs the token of its last login, through two renewals', async () => {
    const file = await secretFile('token', 'first\r\n\r\n')
    const main = await secretFile('server.conf', '')
    const write = (token: string) => writeFileSync(main, tokenAuth(token))
    write('first')
    const server = await startServer({jetstream: true, args: ['--config', main]})
    await server.nats('stream add JOBS --subjects jobs --defaults --token first')
    const worker = server.nats.start(
      `sub --stream JOBS --durable WORK --all --token 'file://${file}' --command 'printenv NATS_TOKEN'`,
      {alone: true},
    )
    let expected = ''
    const expectJob = async (token: string) => {
      await server.nats(`pub jobs job --jetstream --token ${token}`)
      expected += `${token}\n`
      await expect.poll(worker.stdout).toBe(expected)
      await expect
        .poll(() => server.nats.json(`consumer info JOBS WORK --token ${token}`))
        .toMatchObject({num_ack_pending: 0})
    }

    await expectJob('first')
    for (const [old, next] of [
      ['first', 'second'],
      ['second', 'third'],
    ] as const) {
      writeFileSync(file, next)
      await expectJob(old)
      write(next)
      await server.restart()
      await expectJob(next)
    }
  })

  test('uses a renewed token', async () => {
    const file = await secretFile('token', 'first\n')
    const {worker, moveTo} = await startWorker(withToken, `--token file://${file}`)
    writeFileSync(file, 'second\n')
    moveTo(await startServer({config: tokenAuth('second')}))
    await worker.waitFor('stderr', /Reconnected/)
  })

  test('outlasts credentials that are half written', async () => {
    const file = await secretFile('renewed.creds', operator.user().creds)
    const {worker, moveTo} = await startWorker(withJwts, `--creds ${file}`)
    const next = operator.user('next').creds
    writeFileSync(file, next.slice(0, 100))
    moveTo(withJwts)
    await worker.waitFor('stderr', /Cannot reconnect .*: --creds: .* has (no|a damaged) JWT/)
    writeFileSync(file, next)
    await worker.waitFor('stderr', /Reconnected/)
  })

  test('reconnects with what it has read from a pipe', async () => {
    const {worker, moveTo} = await startWorker(withJwts, `--creds <(cat ${creds})`)
    moveTo(withJwts)
    await worker.waitFor('stderr', /Reconnected/)
  })
})

describe('a secret in a pipe', () => {
  test('works for each kind of login', async () => {
    const tls = `--tlsca <(cat ${old.ca}) --tlscert <(cat ${client.cert}) --tlskey <(cat ${client.key})`
    for (const line of [
      `nats pub a b -q -s ${mutual.url} ${tls}`,
      `echo first | nats pub a b -q -s ${withToken.url} --token file:///dev/stdin`,
      `nats pub a b -q -s ${withToken.url} --token <(echo first)`,
    ]) {
      expect(await nats.shell(line), line).toMatchObject({code: 0, stderr: ''})
    }
    const line = `pub a b -q -s ${withToken.url} --token file:///dev/stdin`
    expect(await nats(line, {stdin: 'first\n', alone: true})).toMatchObject({code: 0, stderr: ''})
  })

  test('reaches the threads of a benchmark', async () => {
    const line = `nats bench pubsub a --msgs 10 --json --creds <(cat ${creds})`
    const {code, stderr} = await withJwts.nats.shell(line)
    expect(code, stderr).toBe(0)
  })

  test.each(['nats shell --creds <(cat "$FILE")', 'NATS_CREDS=<(cat "$FILE") nats shell'])(
    'reaches the programs that are started by %s',
    async (start) => {
      const stdin = 'rtt\nrtt | cat\nbench pub a --msgs 10\n'
      const {code, stderr} = await withJwts.nats.shell(start, {stdin, env: {FILE: creds}})
      expect(code, stderr).toBe(0)
    },
  )

  test('is not saved in a context without a warning', async () => {
    const add = `nats context add piped --creds <(cat ${creds})`
    expect((await nats.shell(add)).stderr).toContain('later commands cannot read; add --embed')
    expect((await nats.shell(`${add} --embed`)).stderr).not.toContain('cannot read')
  })

  test('reaches the program that a command runs', async () => {
    const line = `nats sub a --expect 1 --wait 1m --trigger 'nats pub a b' --creds <(cat ${creds})`
    const {code, stderr} = await withJwts.nats.shell(line)
    expect(code, stderr).toBe(0)
  })

  test('can be embedded in a context', async () => {
    const add = `nats context add c --embed -s ${withJwts.url} --creds <(cat ${creds})`
    expect((await nats.shell(`${add} && nats pub a b --context c`)).code).toBe(0)
  })

  test('does not keep a signal from ending the command', async () => {
    const pipe = join(temporaryFolder(), 'pipe')
    await nats.shell(`mkfifo ${pipe}`)
    const running = withJwts.nats.start(`pub a b --creds ${pipe}`, {alone: true})
    // Opening a pipe waits for its reader.
    const writer = nats.startShell(`exec 3> ${pipe}; echo open; sleep 1000`)
    await writer.waitFor('stdout', /open/)
    running.kill('SIGTERM')
    await until(() => running.hasEnded)
    expect((await running.done).signal).toBe('SIGTERM')
  })
})

test('TLS files take the locations of other secrets', async () => {
  const env = {KEY: readFileSync(client.key, 'utf8')}
  const ca = `data:;base64,${readFileSync(old.ca).toString('base64')}`
  const line = `pub a b -q --tlsca '${ca}' --tlscert file://${client.cert} --tlskey env://KEY`
  expect(await mutual.nats(line, {env})).toMatchObject({code: 0, stderr: ''})
})

test('an empty --tlsca gets one warning', async () => {
  const empty = await secretFile('empty.pem', '')
  const line = `bench pub a --msgs 4 --clients 2 --tlsca ${empty} --tlscert ${client.cert} --tlskey ${client.key}`
  const {code, stderr} = await mutual.nats(line, {env: {SSL_CERT_FILE: old.ca}})
  expect(code, stderr).toBe(0)
  expect(stderr.match(/WARNING: --tlsca: .* is empty, so the system's authorities/g)).toHaveLength(
    1,
  )
})
