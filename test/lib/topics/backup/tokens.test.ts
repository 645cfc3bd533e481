import {expect, test} from 'vitest'
import {revealValue, TokenHasher} from '#topics/backup/edit/tokens.ts'

const secret = Buffer.from('0123456789abcdef0123456789abcdef')
const NAME = 'CUSTOMER_ORDERS_EUROPE'

test.each([
  [NAME, 'bsugdoombhvmec5ua6jvlo'],
  [
    'x'.repeat(120),
    '79b50sdmdlnh0osj373v4jf35q2bflr7hfkmm7aevjv2kafc0m6894cjrlmirejrfuo58vke0f9btt7bbg67v0olmghmoq0hi25tgd7m4eus9tu7ufor47rv',
  ],
])('%s has the hash of the Go client', (text, hash) => {
  expect(new TokenHasher({secret, originals: new Map()}, () => {}).hashText(text)).toBe(hash)
})

test('a long name in a key file of 0.9.0 keeps its short hash', () => {
  const keys = {secret, originals: new Map([['bsugdoombhvmec5u', NAME]])}
  const hasher = new TokenHasher(keys, () => {})
  expect([hasher.hashText(NAME), hasher.size]).toEqual(['bsugdoombhvmec5u', 1])
  expect(revealValue('bsugdoombhvmec5u', keys).original).toBe(NAME)
})
