import {X509Certificate} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {beforeAll, expect, test} from 'vitest'
import {
  type Authority,
  type Certificate,
  certificateAuthority,
  tlsConfig,
} from '#support/fixtures/certs.ts'
import {atEnd} from '#support/lifetime.ts'
import {type Nats, nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {readStaple} from '#topics/account/certificates.ts'

let authority: Authority
let certificate: Certificate
let secure: Nats

beforeAll(async () => {
  authority = await certificateAuthority()
  certificate = await authority.issue('server', {hosts: ['localhost', '127.0.0.1']})

  // The nats-server requests the status of its certificate from this OCSP responder, and sends it
  // to clients.
  const responder = createServer((_, response) => {
    response
      .setHeader('content-type', 'application/ocsp-response')
      .end(authority.vouchFor(certificate))
  })
  await new Promise<void>((resolve) => void responder.listen(0, '127.0.0.1', resolve))
  atEnd(() => void responder.close())

  const ocsp = `ocsp { mode: always, url: "http://127.0.0.1:${(responder.address() as AddressInfo).port}" }`
  const {url} = await startServer({
    config: `${ocsp}\n${tlsConfig(certificate, {ca: authority.ca})}`,
  })
  secure = nats.on(() => url.replace('nats:', 'tls:'))
})

test('account tls prints the certificates as PEM with comments', async () => {
  const {stdout, code} = await secure(['account', 'tls', '--tlsca', authority.ca])
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /^# TLS Verified Chains count: 1\n\n# chain: 1\n# chain=1 cert=1 isCA=false Subject="CN=server"\n/,
  )
  expect(stdout).toMatch(/\n# {3}Expiration: \d{4}-\d\d-\d\d \d\d:\d\d:\d\d \+0000 UTC\n/)
  expect(stdout).toContain(
    '#   SAN: DNS Names: [localhost]\n#   SAN: IP Addresses: [127.0.0.1]\n#   Serial: ',
  )
  expect(stdout).toMatch(/\n# {3}Signed-with: ECDSA-SHA256\n-----BEGIN/)
  expect(stdout).toMatch(/\n# chain=1 cert=2 isCA=true Subject="CN=Test CA"\n/)

  const pem = stdout.match(/-----BEGIN.*?END CERTIFICATE-----/gs)!
  expect(pem.map((text) => new X509Certificate(text).subject)).toEqual(['CN=server', 'CN=Test CA'])
})

test('account tls --ocsp prints the status of the certificate, or refuses if the runtime cannot request it', async () => {
  const {stdout, stderr, code} = await secure(['account', 'tls', '--tlsca', authority.ca, '--ocsp'])
  if (stderr.includes('this executable cannot request')) {
    expect({stdout, code}).toEqual({stdout: '', code: 2})
  } else {
    expect(stdout).toMatch(/\n# OCSP: good\n$/)
  }
})

test('account tls fails if a certificate expires soon', async () => {
  const words = ['account', 'tls', '--tlsca', authority.ca, '--no-pem', '--expire-warn', '31d']
  const {stdout} = await secure.fails(words, 1, 'the certificate of CN=server expires soon')
  expect(stdout).toContain('\n# EXPIRING SOON: within 744h0m0s of ')
  expect(stdout).not.toContain('BEGIN')
})

test('account tls needs TLS', async () => {
  const {nats: plain} = await startServer()
  await plain.fails('account tls', 1, 'the connection does not use TLS')
})

test('only a certificate status that the CA has signed is accepted', async () => {
  const der = (path: string) => new X509Certificate(readFileSync(path)).raw
  const chain = [der(certificate.cert), der(authority.ca)]
  const other = await certificateAuthority()
  const status = async (staple?: Buffer) => (await readStaple({staple}, chain))?.status
  expect(await status(authority.vouchFor(certificate, 'revoked'))).toBe('revoked')
  expect(await status(authority.vouchFor(await authority.issue('other')))).toBe('unknown')
  expect(await status(other.vouchFor(certificate))).toBe('not signed by the authority')
  expect(await status()).toBeUndefined()
})
