import {X509Certificate} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {expect, test} from 'vitest'
import {createCertificateCheck} from '#core/connection/tls/verify.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {certificateAuthority} from '#support/fixtures/certs.ts'

// Node can refuse SHA-1 before this check, so a connection would not show that it is missing.
test.each([
  ['sha1', 'the server certificate has a weak or unsupported signature'],
  ['sha256', undefined],
] as const)('a signature with %s is checked without the runtime', async (hash, problem) => {
  const root = await certificateAuthority('Root')
  const {cert} = await root.issue('server', {hosts: ['a.test'], hash})
  const check = createCertificateCheck(
    [readFileSync(root.ca, 'utf8')],
    forwardTo(({text}) => expect.unreachable(text)),
  )
  const peer = new X509Certificate(readFileSync(cert)).toLegacyObject()
  expect(check('a.test', peer)?.message).toBe(problem)
})
