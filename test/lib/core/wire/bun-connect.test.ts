import {afterEach, expect, test, vi} from 'vitest'
import {resolveWithBun, tryAddresses} from '#core/wire/bun-connect.ts'

afterEach(() => {
  vi.unstubAllGlobals()
})

const stubLookup = (lookup: () => Promise<unknown>) => vi.stubGlobal('Bun', {dns: {lookup}})

test('alternates between IPv6 and IPv4, and tries each address once', async () => {
  const found = ['::1', '::2', '::3', '10.0.0.1', '10.0.0.1', '10.0.0.2']
  stubLookup(async () => found.map((address) => ({address, family: address.includes(':') ? 6 : 4})))
  expect(await resolveWithBun('nats')).toEqual(['::1', '10.0.0.1', '::2', '::3', '10.0.0.2'])
})

test('gives a failed lookup the code that Node gives it', async () => {
  stubLookup(() => Promise.reject({code: 'DNS_ENOTFOUND', message: 'getaddrinfo ENOTFOUND nats'}))
  await expect(resolveWithBun('nats')).rejects.toMatchObject({code: 'ENOTFOUND'})
})

/** The name of each address says how it responds. */
async function connectTo(...addresses: string[]) {
  const steps: string[] = []
  const connect = (address: string) => {
    steps.push(address)
    if (address.startsWith('refuses')) return Promise.reject(new Error(address))
    return address === 'silent' ? new Promise<void>(() => {}) : Promise.resolve()
  }
  await tryAddresses(addresses, {connect, cancel: () => steps.push('cancel'), timeout: 10})
  return steps
}

test('goes on after an address that refuses or is silent, until one accepts', async () => {
  expect(await connectTo('refuses', 'silent', 'accepts', 'unused')).toEqual([
    'refuses',
    'silent',
    'cancel',
    'accepts',
  ])
})

test('fails with the first error', async () => {
  await expect(connectTo('silent', 'refuses 1', 'refuses 2')).rejects.toThrow('refuses 1')
})
