import {appendFileSync, readFileSync} from 'node:fs'
import {createServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {describe, expect, test} from 'vitest'
import {
  type Authority,
  type Certificate,
  certificateAuthority,
  tlsConfig,
} from '#support/fixtures/certs.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {startHttpProxy} from '#support/proxies/http.ts'
import {nats} from '#support/run/cli.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const root = await certificateAuthority('Root')
const HOST = 'n.a.test'
const hosts = [HOST]
const ACCEPTED = {code: 0, stderr: ''}
const refused = (text: string) => ({code: 5, stderr: expect.stringContaining(text)})
// Node has its own words for SHA-1.
const WEAK = {code: 5, stderr: expect.stringMatching(/weak or unsupported signature|too weak/)}

/** Starts a server that sends the certificates of `chain`, and is reached by any name. */
async function serve(certificate: Certificate, ...chain: Authority[]) {
  for (const {ca} of chain) appendFileSync(certificate.cert, readFileSync(ca))
  const {port} = await startServer({config: tlsConfig(certificate)})
  const {address} = await startHttpProxy({port})
  return (host = HOST, trusted = root) =>
    nats(`pub a b -q -s tls://${host}:${port} --http-proxy http://${address} --tlsca ${trusted.ca}`)
}

describe('the name of a server', () => {
  test('is one of the alternative names, in any case and with a trailing dot', async () => {
    const names = ['N.a.test', '*.b.test', '10.1.2.3', '::1']
    const publish = await serve(await root.issue('common.test', {hosts: names}))
    for (const host of ['n.A.test', 'n.a.test.', 'x.b.test', '10.1.2.3', '[::1]']) {
      expect(await publish(host), host).toMatchObject(ACCEPTED)
    }
    for (const host of ['common.test', 'b.test', 'x.y.b.test', '10.1.2.4']) {
      expect(await publish(host), host).toMatchObject(refused(`is not valid for ${host},`))
    }
  })

  test('matches no wildcard for a part of a label', async () => {
    const publish = await serve(await root.issue('server', {hosts: ['n*.a.test']}))
    expect(await publish('n1.a.test')).toMatchObject(refused('is not valid for n1.a.test'))
  })

  test('matches a wildcard for a short domain, and with an underscore in its first label', async () => {
    const publish = await serve(await root.issue('server', {hosts: ['*.nats', '*.a.test']}))
    for (const host of ['n1.nats', 'n_0.a.test']) {
      expect(await publish(host), host).toMatchObject(ACCEPTED)
    }
    expect(await publish('nats')).toMatchObject(refused('is not valid for nats,'))
  })

  test('matches no common name that is a wildcard for a top-level domain', async () => {
    const publish = await serve(await root.issue('*.nats', {hosts: []}))
    expect(await publish('n1.nats')).toMatchObject(refused('is not valid for n1.nats'))
  })

  test('is not the common name if there is an alternative name of any kind', async () => {
    const publish = await serve(await root.issue(HOST, {hosts: ['me@a.test']}))
    expect(await publish()).toMatchObject(refused(`is not valid for ${HOST}`))
  })

  test('is the common name otherwise, with a warning', async () => {
    const publish = await serve(await root.issue(HOST, {hosts: []}))
    expect(await publish()).toMatchObject({code: 0, stderr: expect.stringContaining('WARNING')})
    expect(await publish('x.a.test')).toMatchObject(refused(`only for ${HOST}`))
  })
})

describe('an authority with name constraints', () => {
  test('signs for its domain, but not by a common name', async () => {
    const team = await certificateAuthority('Team', {parent: root, permitted: 'a.test'})
    expect(await (await serve(await team.issue('server', {hosts}), team))()).toMatchObject(ACCEPTED)
    const publish = await serve(await team.issue(HOST, {hosts: []}), team)
    expect(await publish()).toMatchObject(refused('name constraints'))
  })

  test('is not hidden by an expired certificate with its name and key', async () => {
    const team = await certificateAuthority('Team', {parent: root, permitted: 'a.test'})
    const twin = await certificateAuthority('Team', {twinOf: team, days: -1})
    const publish = await serve(await team.issue('*.b.test', {hosts: []}), twin, team)
    expect((await publish('n.b.test')).code).toBe(5)
  })

  test('does not reach an excluded name by a wildcard', async () => {
    const team = await certificateAuthority('Team', {parent: root, excluded: HOST})
    const publish = await serve(await team.issue('server', {hosts: ['*.a.test']}), team)
    expect((await publish()).code).toBe(5)
  })
})

describe('SHA-1', () => {
  test('is refused in the certificate of a server', async () => {
    const publish = await serve(await root.issue('server', {hosts, hash: 'sha1'}))
    expect(await publish()).toMatchObject(WEAK)
  })

  test('is refused in that of an authority, unless that is trusted itself', async () => {
    const old = await certificateAuthority('Old', {parent: root, hash: 'sha1'})
    const publish = await serve(await old.issue('server', {hosts}), old)
    expect(await publish()).toMatchObject(WEAK)
    expect(await publish(HOST, old)).toMatchObject(ACCEPTED)
  })

  test('is accepted in a root, and in a cross-signed copy that is not needed', async () => {
    const old = await certificateAuthority('Old', {hash: 'sha1'})
    const publish = await serve(await old.issue('server', {hosts}), old)
    expect(await publish(HOST, old)).toMatchObject(ACCEPTED)

    const copy = await certificateAuthority('Root', {parent: old, twinOf: root, hash: 'sha1'})
    expect(await (await serve(await root.issue('server', {hosts}), copy))()).toMatchObject(ACCEPTED)
  })
})

test('a client certificate without digitalSignature works, or the executable says why not', async () => {
  const server = await startServer({config: tlsConfig(await root.issue('server'))})
  const {cert, key} = await root.issue('client', {keyUsage: 'keyEncipherment'})
  const result = await server.nats(
    `pub a b -q --tlsca ${root.ca} --tlscert ${cert} --tlskey ${key}`,
  )
  expect(result).toMatchObject(
    process.env.NATS_PROGRAM ? {...refused('lacks the key usage'), code: 2} : ACCEPTED,
  )
})

test('authorities may be sent in any order, and with others', async () => {
  const upper = await certificateAuthority('Upper', {parent: root})
  const lower = await certificateAuthority('Lower', {parent: upper})
  const other = await certificateAuthority('Other')
  const publish = await serve(await lower.issue('server', {hosts}), upper, other, lower)
  expect(await publish()).toMatchObject(ACCEPTED)
})

test('a key is refused if it is too weak for Go', async () => {
  const weak = await certificateAuthority('Weak', {parent: root, curve: 'prime192v1'})
  expect((await (await serve(await weak.issue('server', {hosts}), weak))()).code).toBe(5)
  const publish = await serve(await root.issue('server', {hosts, bits: 2048}))
  expect(await publish()).toMatchObject(ACCEPTED)
})

test('a short RSA key is named, and works only in the executable', async () => {
  const short = await root.issue('short', {hosts, bits: 1024})
  const {port} = await startServer({config: tlsConfig(await root.issue('server'))})
  const asClient = `pub a b -q -s tls://localhost:${port} --tlsca ${root.ca} --tlscert ${short.cert} --tlskey ${short.key}`
  expect([await nats(asClient), await (await serve(short))()]).toMatchObject(
    process.env.NATS_PROGRAM
      ? [ACCEPTED, ACCEPTED]
      : [{code: 2, stderr: expect.stringContaining('has a key that is too short')}, WEAK],
  )
})

describe('NATS, monitoring ports and downloads', () => {
  /** Returns the results of a connection of each kind. The download finds no release (3). */
  async function connectAll(certificate: Certificate, variables = {}) {
    const [monitoring] = await freePorts(1)
    const config = `${tlsConfig(certificate)}https: 127.0.0.1:${monitoring}`
    const {port} = await startServer({config})

    const pair = {cert: readFileSync(certificate.cert), key: readFileSync(certificate.key)}
    const releases = createServer({...pair, ciphers: 'DEFAULT@SECLEVEL=0'}, (_, response) =>
      response.writeHead(404).end(),
    )
    await new Promise<void>((resolve) => releases.listen(0, '127.0.0.1', resolve))
    atEnd(() => releases.close())

    const env = {
      ...variables,
      NODE_EXTRA_CA_CERTS: root.ca,
      NATS_SERVER_CACHE: temporaryFolder(),
      NATS_SERVER_RELEASES: `https://localhost:${(releases.address() as AddressInfo).port}`,
      // Without apt, there is no other source.
      PATH: temporaryFolder(),
    }
    return Promise.all([
      nats(`pub a b -q -s tls://localhost:${port}`, {env}),
      nats(`server info --monitor https://localhost:${monitoring}`, {env}),
      nats('server install --version 0.0.1', {env}),
    ])
  }
  const INSECURE = {NODE_TLS_REJECT_UNAUTHORIZED: '0'}

  test('accept a valid certificate, and say nothing of NODE_TLS_REJECT_UNAUTHORIZED', async () => {
    const issuer = await certificateAuthority('Issuing', {parent: root})
    const certificate = await issuer.issue('server')
    appendFileSync(certificate.cert, readFileSync(issuer.ca))
    const results = await connectAll(certificate, INSECURE)
    expect(results.map(({code}) => code)).toEqual([0, 0, 3])
    expect(results.map(({stderr}) => stderr).join()).not.toMatch(/warning/i)
  })

  test('refuse an unknown authority in spite of that variable', async () => {
    const stranger = await certificateAuthority('Stranger')
    const results = await connectAll(await stranger.issue('server'), INSECURE)
    expect(results.map(({code}) => code)).toEqual([5, 5, 5])
  })

  test('have the same rules', async () => {
    for (const result of await connectAll(await root.issue('localhost', {hosts: ['10.1.2.3']}))) {
      expect(result).toMatchObject(refused('is not valid for localhost'))
    }
    for (const result of await connectAll(await root.issue('server', {hash: 'sha1'}))) {
      expect(result).toMatchObject(WEAK)
    }
  })

  // For a download, the runtime of the executable does not report the cause.
  const WRONG_USAGE = [refused('digitalSignature'), refused('digitalSignature'), {code: 5}]

  test('refuse a wrong key usage', async () => {
    const results = await connectAll(await root.issue('server', {keyUsage: 'nonRepudiation'}))
    expect(results).toMatchObject(WRONG_USAGE)
  })

  test('accept keyEncipherment alone, except in the executable', async () => {
    const certificate = await root.issue('server', {bits: 2048, keyUsage: 'keyEncipherment'})
    expect(await connectAll(certificate)).toMatchObject(
      process.env.NATS_PROGRAM ? WRONG_USAGE : [{code: 0}, {code: 0}, {code: 3}],
    )
  })

  test('warn once about a common name', async () => {
    const results = await connectAll(await root.issue('localhost', {hosts: []}))
    expect(results.map(({code}) => code)).toEqual([0, 0, 3])
    expect(results.map(({stderr}) => stderr.match(/WARNING/g)?.length)).toEqual([1, 1, 1])
  })
})

test('the programs that a command runs get NODE_TLS_REJECT_UNAUTHORIZED', async () => {
  const server = await startServer({config: tlsConfig(await root.issue('server'))})
  const env = {NODE_TLS_REJECT_UNAUTHORIZED: '0', NATS_CA: root.ca}
  const replying = server.nats(
    ['reply', 'ask', '--count', '1', '--command', 'printenv NODE_TLS_REJECT_UNAUTHORIZED'],
    {env},
  )
  await expect
    .poll(async () => (await server.nats('request ask x --raw', {env})).stdout.trim(), {
      timeout: 30_000,
    })
    .toBe('0')
  await replying
})
