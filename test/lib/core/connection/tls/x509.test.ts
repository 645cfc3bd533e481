import {X509Certificate} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {rootCertificates} from 'node:tls'
import {expect, test} from 'vitest'
import {readFields} from '#core/connection/tls/x509.ts'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {generator} from '#support/random/random.ts'

const authority = await certificateAuthority('Root')

async function issue(hosts: string[]) {
  const {cert} = await authority.issue('server', {hosts})
  return new X509Certificate(readFileSync(cert)).raw
}

test('finds the alternative names that a certificate was issued with', async () => {
  const {below, bytes} = generator(1)
  for (let run = 0; run < 50; run++) {
    // Lengths of one, two and three bytes.
    const hosts = Array.from({length: 1 + below(12)}, () => `${'n'.repeat(1 + below(60))}.test`)
    const addresses = Array.from({length: below(3)}, () => bytes(4))
    const der = await issue([...hosts, ...addresses.map((address) => address.join('.'))])
    expect(readFields(der).alternativeNames).toEqual({hosts, addresses})
  }
})

test('agrees with Node on which public authorities have alternative names', () => {
  for (const pem of rootCertificates) {
    const {raw, subject, subjectAltName} = new X509Certificate(pem)
    expect(Boolean(readFields(raw).alternativeNames), subject).toBe(Boolean(subjectAltName))
  }
})

test('refuses a certificate that is cut off anywhere', async () => {
  const der = await issue(['a.test'])
  for (let length = 0; length < der.length; length++) {
    expect(() => readFields(der.subarray(0, length)), `${length} bytes`).toThrow()
  }
})
