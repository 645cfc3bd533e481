import {spawnSync} from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {secretFile} from '#support/fixtures/auth.ts'
import {
  type Authority,
  type Certificate,
  certificateAuthority,
  tlsConfig,
} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {freePorts, startServer, type TestServer} from '#support/servers/server.ts'

type Servers = Record<
  'open' | 'tls' | 'mutual' | 'first' | 'wss' | 'elsewhere' | 'expired' | 'old',
  TestServer
>
let servers: Servers
let wss: string
let [authority, stranger] = [] as unknown as [Authority, Authority]
let client: Certificate
let text: string

beforeAll(async () => {
  ;[authority, stranger] = await Promise.all([
    certificateAuthority(),
    certificateAuthority('Stranger'),
  ])
  client = await authority.issue('client')
  text = await secretFile('text.pem', 'nothing of interest\n')

  const certificate = await authority.issue('server')
  const [wssPort] = await freePorts(1)
  const {cert, key} = certificate
  const configs = {
    open: '',
    // On a busy machine, parsing the authorities of the system takes longer than the default.
    tls: tlsConfig(certificate, {timeout: 60}),
    mutual: tlsConfig(certificate, {ca: authority.ca, verify: true}),
    first: tlsConfig(certificate, {first: true}),
    wss: `websocket { port: ${wssPort}, handshake_timeout: "100s", tls { cert_file: "${cert}", key_file: "${key}" } }\n`,
    elsewhere: tlsConfig(await authority.issue('other', {hosts: ['other.example', '10.1.2.3']})),
    expired: tlsConfig(await authority.issue('late', {expired: true})),
  }

  const start = async ([name, config]: [string, string]) =>
    [name, await startServer({config})] as const
  servers = Object.fromEntries(await Promise.all(Object.entries(configs).map(start))) as Servers
  wss = `wss://localhost:${wssPort}`
})

const probe = (
  server: keyof Servers,
  args: string[],
  {scheme = 'nats', host = '127.0.0.1', env = {}} = {},
) =>
  nats(['pub', 'probe', '', '-q', '-s', `${scheme}://${host}:${servers[server].port}`, ...args], {
    env: {NATS_TIMEOUT: '30s', ...env},
  })

const canMount =
  existsSync('/proc/self/ns/mnt') &&
  spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'none', '/etc/ssl/certs']).status === 0

const accepted = {code: 0, stderr: ''}
const refused = (code: number, problem: string, hint: string) => ({
  code,
  stdout: '',
  stderr: expect.stringMatching(new RegExp(`: ${problem}\nnats: hint: ${hint}\n$`)),
})

describe('a server with TLS', () => {
  test('is trusted with its authority, and with any URL scheme', async () => {
    const ca = ['--tlsca', authority.ca]
    expect(await probe('tls', ca)).toMatchObject(accepted)
    expect(await probe('tls', ca, {scheme: 'tls'})).toMatchObject(accepted)
    expect(await probe('tls', ca, {scheme: 'tls', host: 'localhost'})).toMatchObject(accepted)
    expect(await probe('tls', [], {env: {NATS_CA: authority.ca}})).toMatchObject(accepted)
  })

  test('is trusted when the system trusts its authority', async () => {
    expect(await probe('tls', [], {env: {SSL_CERT_FILE: authority.ca}})).toMatchObject(accepted)
    expect(await probe('tls', [], {env: {NODE_EXTRA_CA_CERTS: authority.ca}})).toMatchObject(
      accepted,
    )
  })

  test('is trusted when its authority is in a folder of SSL_CERT_DIR, whatever else is in it', async () => {
    const folder = temporaryFolder()
    const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'
    writeFileSync(join(folder, 'damaged.pem'), damaged)
    mkdirSync(join(folder, 'subfolder'))
    symlinkSync('missing', join(folder, 'dead-link'))
    symlinkSync(stranger.ca, join(folder, 'stranger.0'))
    symlinkSync(client.key, join(folder, 'key.pem'))

    const env = {SSL_CERT_DIR: `${folder}/missing::${text}:${folder}`}
    expect((await probe('tls', [], {env})).code).toBe(5)
    expect(await probe('tls', [], {env: {...env, SSL_CERT_FILE: authority.ca}})).toMatchObject(
      accepted,
    )

    writeFileSync(join(folder, 'company'), damaged + readFileSync(authority.ca, 'utf8'))
    expect(await probe('tls', [], {env})).toMatchObject(accepted)
    expect(await probe('tls', [], {env: {...env, SSL_CERT_FILE: stranger.ca}})).toMatchObject(
      accepted,
    )
    expect((await probe('tls', ['--tlsca', stranger.ca], {env})).code).toBe(5)
  })

  test.runIf(canMount)('is trusted when its authority has a file in /etc/ssl/certs', async () => {
    const certs = temporaryFolder()
    copyFileSync(stranger.ca, join(certs, 'ca-certificates.crt'))
    const publish = async (flags = '', variables = '') => {
      const line = `${variables} nats pub a b --timeout 30s -s ${servers.tls.url} ${flags}`
      const mount = `mount --bind ${certs} /etc/ssl/certs`
      return (await nats.shell(`unshare -rm sh -c '${mount} && ${line}'`)).code
    }
    expect(await publish()).toBe(5)

    copyFileSync(authority.ca, join(certs, 'company.pem'))
    expect(await publish()).toBe(0)
    expect(await publish(`--tlsca ${stranger.ca}`)).toBe(5)
    expect(await publish('--tlsca /dev/null')).toBe(5)
    expect(await publish('', `SSL_CERT_FILE=${stranger.ca}`)).toBe(5)
    expect(await publish('', `SSL_CERT_FILE=${certs}/missing`)).toBe(5)
    expect(await publish('', `SSL_CERT_DIR=${temporaryFolder()}`)).toBe(5)
  })

  test('skips a folder in NODE_EXTRA_CA_CERTS, and refuses one in SSL_CERT_FILE', async () => {
    const folder = temporaryFolder()
    const env = {NODE_EXTRA_CA_CERTS: folder, SSL_CERT_FILE: authority.ca}
    expect((await probe('tls', [], {env})).code).toBe(0)
    expect(await probe('tls', [], {env: {SSL_CERT_FILE: folder}})).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('set SSL_CERT_FILE to a readable file'),
    })
  })

  test('is not trusted otherwise', async () => {
    const unknown = 'the server certificate is signed by an unknown authority'
    expect(await probe('tls', [])).toMatchObject(
      refused(5, unknown, 'give the authority: --tlsca FILE'),
    )
    expect(await probe('tls', ['--tlsca', stranger.ca])).toMatchObject(
      refused(5, unknown, 'the authority in --tlsca has not signed it'),
    )
  })

  test('must have a certificate for the name or address in the URL', async () => {
    const names = 'other.example, 10.1.2.3'
    for (const host of ['localhost', '127.0.0.1']) {
      expect(await probe('elsewhere', ['--tlsca', authority.ca], {host})).toMatchObject(
        refused(
          5,
          `the server certificate is not valid for ${host}, only for ${names}`,
          'use one of its names in the URL; .* --tlsname HOST',
        ),
      )
    }
  })

  test('must have a certificate that has not expired', async () => {
    expect(await probe('expired', ['--tlsca', authority.ca])).toMatchObject(
      refused(5, 'the server certificate has expired', 'renew it on the server'),
    )
  })
})

describe('a server without TLS', () => {
  test('is refused if TLS is required', async () => {
    const none = 'the server does not support TLS'
    expect(await probe('open', [], {scheme: 'tls'})).toMatchObject(
      refused(5, none, 'the tls:// URL requires TLS; .*'),
    )
    expect(await probe('open', ['--tlsca', authority.ca])).toMatchObject(
      refused(5, none, '--tlsca requires TLS; .*'),
    )
  })
})

describe('TLS first', () => {
  test('is started by the client', async () => {
    expect(await probe('first', ['--tlsca', authority.ca, '--tlsfirst'])).toMatchObject(accepted)
    expect(await probe('first', ['--tlsca', authority.ca, '--tls-first'])).toMatchObject(accepted)
  })

  test('is suggested if the server sends nothing', async () => {
    expect(await probe('first', ['--tlsca', authority.ca, '--timeout', '500ms'])).toMatchObject(
      refused(
        6,
        'it accepted the connection but sent nothing within 500ms \\(--timeout\\)',
        '.*needs --tlsfirst; if it has worked before, it may be stuck.*',
      ),
    )
  })

  test('fails with servers that send their INFO first', async () => {
    for (const name of ['tls', 'open'] as const) {
      expect(await probe(name, ['--tlsca', authority.ca, '--tlsfirst'])).toMatchObject(
        refused(
          5,
          'the server does not start with TLS',
          'omit --tlsfirst; a monitoring port takes no clients, and a websocket port needs ws://',
        ),
      )
    }
  })
})

describe('a client certificate', () => {
  const withCa = (...args: string[]) => probe('mutual', ['--tlsca', authority.ca, ...args])

  test('is presented to the server', async () => {
    expect(await withCa('--tlscert', client.cert, '--tlskey', client.key)).toMatchObject(accepted)
    const env = {NATS_CA: authority.ca, NATS_CERT: client.cert, NATS_KEY: client.key}
    expect(await probe('mutual', [], {env})).toMatchObject(accepted)
  })

  test('is requested at once, not after --timeout', async () => {
    expect(await withCa('--timeout', '1h')).toMatchObject(
      refused(4, 'the server requires a client certificate', 'give --tlscert and --tlskey'),
    )
  })

  test('of another authority is refused', async () => {
    const theirs = await stranger.issue('client')
    expect(await withCa('--tlscert', theirs.cert, '--tlskey', theirs.key)).toMatchObject(
      refused(4, 'the server rejected the client certificate', 'check --tlscert: .*'),
    )
  })

  test('needs its own key, and a key its certificate', async () => {
    const misused = (text: string) => ({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining(`nats: error: ${text}`),
    })

    const other = await authority.issue('other')
    expect(await withCa('--tlscert', client.cert)).toMatchObject(
      misused('--tlscert needs its key\n'),
    )
    expect(await withCa('--tlskey', client.key)).toMatchObject(
      misused('--tlskey needs its certificate\n'),
    )
    expect(await withCa('--tlscert', client.cert, '--tlskey', text)).toMatchObject(
      misused(`--tlskey: ${text} does not contain an unencrypted private key`),
    )
    expect(await withCa('--tlscert', text, '--tlskey', client.key)).toMatchObject(
      misused(`--tlscert: ${text} contains no certificate\n`),
    )
    expect(await withCa('--tlscert', client.cert, '--tlskey', other.key)).toMatchObject(
      misused(`--tlskey: ${other.key} is not the key of the certificate\n`),
    )
  })
})

describe('the file of an authority', () => {
  test('must exist and contain a certificate', async () => {
    expect(await probe('tls', ['--tlsca', 'nofile.pem'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--tlsca: cannot read nofile.pem: there is no such file\n'),
    })
    expect(await probe('tls', ['--tlsca', text])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`--tlsca: ${text} contains no certificate\n`),
    })
  })
})

describe('a websocket with TLS', () => {
  test('is checked like any other', async () => {
    expect(
      await nats(['pub', 'probe', '', '-q', '-s', wss, '--tlsca', authority.ca]),
    ).toMatchObject(accepted)
    expect(await nats(['pub', 'probe', '', '-q', '-s', wss])).toMatchObject(
      refused(
        5,
        'the server certificate is signed by an unknown authority',
        'give .* --tlsca FILE',
      ),
    )
  })

  test('is used for ws:// if a setting requires TLS', async () => {
    const line = `pub a b -q -s ${wss.replace('wss', 'ws')} --tlsca ${authority.ca}`
    expect(await nats(line)).toMatchObject(accepted)

    const plain = await startServer({
      config: `websocket { port: ${(await freePorts(1))[0]}, no_tls: true }\n`,
    })
    const publish = (flags = '') => nats(`pub a b -q -s ${plain.websocketUrl} ${flags}`.trim())
    const problem = 'the server does not start with TLS'
    expect(await publish()).toMatchObject(accepted)
    expect(await publish(`--tlsca ${authority.ca}`)).toMatchObject(
      refused(5, problem, '--tlsca requires TLS; .*'),
    )
    expect(await publish(`--tlscert ${client.cert} --tlskey ${client.key}`)).toMatchObject(
      refused(5, problem, '--tlscert requires TLS; .*'),
    )
  })

  test('needs a port with the same protocol', async () => {
    expect(await nats(['pub', 'probe', '', '-q', '-s', wss.replace('wss', 'ws')])).toMatchObject({
      code: 5,
    })
    const plain = await startServer({
      config: `websocket { port: ${(await freePorts(1))[0]}, no_tls: true }\n`,
    })
    expect(
      await nats(['pub', 'probe', '', '-q', '-s', plain.websocketUrl!.replace('ws:', 'wss:')]),
    ).toMatchObject(refused(5, 'the server does not start with TLS', 'use ws://'))
    expect(
      await nats(['pub', 'probe', '', '-q', '-s', servers.open.url.replace('nats:', 'ws:')]),
    ).toMatchObject(
      refused(5, '(it is not a websocket server|.* websocket handshake)', 'use nats:// .*'),
    )
  })
})

describe('an intermediate authority', () => {
  /** Starts a server whose certificate comes from `issuer`, and returns the exit codes with a CA. */
  async function start(issuer: Authority, rootCa?: string) {
    const {cert, key} = await issuer.issue('server')
    writeFileSync(cert, readFileSync(cert, 'utf8') + readFileSync(issuer.ca, 'utf8'))
    const [port] = await freePorts(1)
    const server = await startServer({config: `${tlsConfig({cert, key})}https: 127.0.0.1:${port}`})
    const monitor = `server info --monitor https://127.0.0.1:${port}`

    return async (ca = rootCa!) => [
      (await server.nats(`pub a b --tlsca ${ca}`)).code,
      (await server.nats('pub a b', {env: {SSL_CERT_FILE: ca}})).code,
      (await nats(`${monitor} --tlsca ${ca}`)).code,
    ]
  }

  test('is trusted without its root, but its sibling is not', async () => {
    const issuer = await certificateAuthority('Issuing', {parent: authority})
    const sibling = await certificateAuthority('Issuing', {parent: authority})
    const connectWith = await start(issuer, authority.ca)
    expect(await connectWith()).toEqual([0, 0, 0])
    expect(await connectWith(issuer.ca)).toEqual([0, 0, 0])
    expect(await connectWith(sibling.ca)).toEqual([5, 5, 5])
  })

  test('is not trusted after it has expired', async () => {
    const issuer = await certificateAuthority('Issuing', {parent: authority, days: -1})
    expect(await (await start(issuer))(issuer.ca)).toEqual([5, 5, 5])
  })
})
