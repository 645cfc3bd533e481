import {readFileSync, writeFileSync} from 'node:fs'
import {createAccount} from '@nats-io/nkeys'
import {beforeAll, describe, expect, test} from 'vitest'
import {prepare} from '#core/connection/prepare.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {nkeyAuth, operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {nats} from '#support/run/cli.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {Store} from '../commands/context/support.ts'

const nkey = nkeyAuth()
const operator = operatorAuth()
const bob = operator.user('bob')

/** The formats in which Windows, editors and secret stores save a text. */
const forms: [string, (text: string) => string | Buffer][] = [
  ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
  ['with a byte order mark', (text) => `\ufeff${text}`],
  ['as UTF-16', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['as big-endian UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  [
    'with blank lines and spaces around',
    (text) => `\n \t\n  ${text.replaceAll('\n', '  \n\n')}\n\n`,
  ],
  ['without a last newline', (text) => text.trimEnd()],
]
const utf16 = forms[2]![1]

let server: TestServer

beforeAll(async () => {
  server = await startServer({config: operator.config})
})

const publish = (args: string[], env: Record<string, string> = {}) =>
  nats(['pub', 'probe', '', '-q', '-s', server.url, ...args], {env})
async function file(name: string, text: string | Buffer): Promise<string> {
  const path = await secretFile(name, '')
  writeFileSync(path, text)
  return path
}

/** Reads and checks all files of the flags, like a command before it connects. */
const readFiles = (flags: Record<string, string>) => prepare(resolveSettings(flags, {}))

test.each(forms)('files %s are read', async (_, form) => {
  const creds = await file('bob.creds', form(bob.creds))
  await readFiles({creds})
  await readFiles({creds: `data:;base64,${Buffer.from(form(bob.creds)).toString('base64')}`})
  await readFiles({
    jwt: await file('jwt', form(`${bob.jwt}\n`)),
    seed: await file('seed', form(`${bob.seed}\n`)),
  })
  await readFiles({nkey: await file('nkey', form(`${nkey.seed}\n`))})
})

test.each(forms.slice(0, 4))('TLS files %s are read', async (_, form) => {
  const {ca, issue} = await certificateAuthority()
  const client = await issue('client')
  const [tlsca, tlscert, tlskey] = await Promise.all(
    [ca, client.cert, client.key].map((path) => file('tls.pem', form(readFileSync(path, 'utf8')))),
  )
  await readFiles({tlsca: tlsca!, tlscert: tlscert!, tlskey: tlskey!})
})

test('UTF-16 works from the context to the login', async () => {
  const store = new Store()
  const creds = await file('bob.creds', utf16(bob.creds))
  store.put('one', '')
  writeFileSync(store.file('one'), utf16(JSON.stringify({url: server.url, creds}, undefined, 1)))
  expect(await store.succeed(['validate', 'one', '--connect'])).toContain('Connection: OK')
})

test('variables may have blank lines and a byte order mark around a secret', async () => {
  const padded = (text: string) => `\ufeff\r\n ${text.replaceAll('\n', '\r\n')} \r\n`
  const accepted = {code: 0, stderr: ''}
  expect(await publish(['--creds', 'env://MINE'], {MINE: padded(bob.creds)})).toMatchObject(
    accepted,
  )
  expect(await publish([], {NATS_JWT: padded(bob.jwt), NATS_SEED: padded(bob.seed)})).toMatchObject(
    accepted,
  )
})

/** Has the form of a JWT that is signed with ML-DSA-44. */
const postQuantumJwt = [
  Buffer.from('{"typ":"JWT","alg":"ML-DSA-44"}').toString('base64url'),
  bob.jwt.split('.')[1],
  Buffer.alloc(2420, 1).toString('base64url'),
].join('.')

test('a JWT with a post-quantum signature is left to the server to verify', async () => {
  const open = await startServer({config: 'max_control_line: 65536'})
  const creds = await file('bob.creds', bob.creds.replace(bob.jwt, postQuantumJwt))
  for (const login of [`--creds ${creds}`, `--jwt ${postQuantumJwt} --seed ${bob.seed}`]) {
    expect(await open.nats(`pub probe text -q ${login}`)).toMatchObject({code: 0})
  }
})

describe('credentials that are broken', () => {
  const damage = (text: string) =>
    text.replace(/.(?=.{9}$)/, (letter) => (letter === 'A' ? 'B' : 'A'))
  const account = new TextDecoder().decode(createAccount().getSeed())
  const broken: [string, string, string][] = [
    ['another text', 'nothing of interest\n', 'has no JWT'],
    ['an empty file', '', 'has no JWT'],
    ['no seed', bob.creds.slice(0, bob.creds.indexOf('USER NKEY')), 'has no nkey seed'],
    ['a short seed', bob.creds.replace(bob.seed, bob.seed.slice(0, -1)), 'has a damaged nkey seed'],
    [
      'a seed with a 0',
      bob.creds.replace(bob.seed, `${bob.seed.slice(0, -1)}0`),
      'has a damaged nkey seed',
    ],
    ['a damaged seed', bob.creds.replace(bob.seed, damage(bob.seed)), 'has a damaged nkey seed'],
    [
      "an account's seed",
      bob.creds.replace(bob.seed, account),
      'has an nkey seed that is not a user seed',
    ],
    ['a truncated JWT', bob.creds.replace(bob.jwt, bob.jwt.slice(0, -9)), 'has a damaged JWT'],
    ['a JWT that is joined to the seed', bob.jwt + bob.seed, 'has a damaged JWT'],
    [
      'a post-quantum JWT without a signature',
      postQuantumJwt.replace(/[^.]+$/, ''),
      'has a damaged JWT',
    ],
    ['a JWT in lines', bob.creds.replace(bob.jwt, bob.jwt.replace(/.{40}/g, '$&\n')), 'has no JWT'],
  ]

  test.each(broken)('%s', async (_, text, problem) => {
    const creds = await file('bob.creds', text)
    await expect(readFiles({creds})).rejects.toMatchObject({
      message: `--creds: ${creds} ${problem}`,
      exitCode: 2,
    })
  })

  test('are reported without secrets, also by context validate', async () => {
    const [, text, problem] = broken[3]!
    const creds = await file('bob.creds', text)
    const failed = await publish(['--creds', creds])
    expect(failed).toMatchObject({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining(`--creds: ${creds} ${problem}\n`),
    })

    const store = new Store()
    store.put('one', JSON.stringify({creds}))
    const {stderr, code} = await store.context(['validate', 'one'])
    expect(stderr).toContain(`validation failed: one: context "one" (creds): ${creds} ${problem}\n`)
    expect(code).toBe(2)

    for (const secret of [bob.seed, damage(bob.seed), bob.jwt]) {
      expect(failed.stderr + stderr).not.toContain(secret)
    }
  })
})
