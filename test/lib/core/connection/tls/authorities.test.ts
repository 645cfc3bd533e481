import {expect, test, vi} from 'vitest'
import {Authorities} from '#core/connection/tls/authorities.ts'

const fail = (code: string) => Object.assign(new Error(code), {code})
const UNKNOWN = fail('UNABLE_TO_VERIFY_LEAF_SIGNATURE')

function create(store: 'store' | 'keychain' | undefined, stored = ['stored']) {
  vi.stubEnv('SSL_CERT_FILE', '')
  const readStore = vi.fn(() => stored)
  return {authorities: new Authorities(store, readStore), readStore}
}

test('the keychain of macOS is read only after an unknown authority, and only once', () => {
  const {authorities, readStore} = create('keychain')
  expect(authorities.read().ca ?? []).not.toContain('stored')
  expect(authorities.addMoreAfter(fail('CERT_HAS_EXPIRED'))).toBe(false)
  expect(readStore).not.toHaveBeenCalled()

  expect(authorities.addMoreAfter(UNKNOWN)).toBe(true)
  expect(authorities.read().ca).toContain('stored')
  expect(authorities.addMoreAfter(UNKNOWN)).toBe(false)
  expect(readStore).toHaveBeenCalledOnce()
  expect(authorities.read('given').ca).toEqual(['given'])
})

test('an empty keychain is no reason to try again', () => {
  expect(create('keychain', []).authorities.addMoreAfter(UNKNOWN)).toBe(false)
})

test('the store of Windows is read at once', () => {
  const {authorities} = create('store')
  expect(authorities.read().ca).toContain('stored')
  expect(authorities.addMoreAfter(UNKNOWN)).toBe(false)
})
