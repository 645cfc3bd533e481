import {createHash} from 'node:crypto'
import {expect, test} from 'vitest'
import {readDigest, writeDigest} from '#topics/object/digest.ts'

const digest = createHash('sha256').update('hello object\n').digest()
const padded = 'EgzrzbC9jEmvqHhqUgSTUeGbeZ3hGZDim3GKY660j_g='
const standard = 'EgzrzbC9jEmvqHhqUgSTUeGbeZ3hGZDim3GKY660j/g='
const bare = 'EgzrzbC9jEmvqHhqUgSTUeGbeZ3hGZDim3GKY660j_g'
const hex = digest.toString('hex')

test('a digest is written in base64url with its padding', () => {
  expect(writeDigest(digest)).toBe(`SHA-256=${padded}`)
})

test.each([
  `SHA-256=${padded}`,
  `sha-256=${padded}`,
  `SHA256=${padded}`,
  `SHA-256=${standard}`,
  `SHA-256=${bare}`,
  `SHA-256=${hex}`,
  `SHA-256=${hex!.toUpperCase()}`,
])('the digest %s is read', (text) => {
  expect(readDigest(text)).toEqual(digest)
})

test.each([
  undefined,
  '',
  'SHA-256=',
  `MD5=${padded}`,
  padded,
  'SHA-256=abcd',
  `SHA-256=${padded}${padded}`,
])('%s is no digest', (text) => {
  expect(readDigest(text)).toBeUndefined()
})
