import {describe, expect, test} from 'vitest'
import {CliError} from '#core/base/errors.ts'
import {signOld} from '#support/fixtures/auth-store.ts'
import type {Claims} from '#topics/auth/jwt/claims.ts'
import {readJwt, signJwt} from '#topics/auth/jwt/jwt.ts'
import {newKey} from '#topics/auth/jwt/nkeys.ts'

const operator = newKey('operator')
const account = newKey('account')
const user = newKey('user')
const claims: Claims<{limits?: object}> = {
  name: 'A',
  iss: '',
  sub: account.getPublicKey(),
  nats: {type: 'account', limits: {disk_storage: 9223372036854775807n}},
}
const jwt = signJwt(claims, operator)
const [head = '', body = '', signature = ''] = jwt.split('.')

const base64 = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64url')
/** The JWT with another header or other claims, but with the original signature. */
const forged = (changes: object, header = head) =>
  `${header}.${base64({...JSON.parse(Buffer.from(body, 'base64url').toString()), ...changes})}.${signature}`

describe('a JWT', () => {
  test('is found in any text, and read with all claims and exact numbers', () => {
    const text = `\r\n-----BEGIN NATS ACCOUNT JWT-----\r\n${jwt}\r\n\r\n------END\r\n`
    const {claims: read} = readJwt<{limits: object}>(text, 'x', 'account')
    expect(read).toMatchObject({
      name: 'A',
      iss: operator.getPublicKey(),
      sub: account.getPublicKey(),
    })
    expect(read.nats.limits).toEqual({disk_storage: 9223372036854775807n})
  })

  test.each([
    ['', 'no JWT found'],
    ['hello', 'no JWT found'],
    [`${head}.${body}`, 'the JWT is incomplete: it has 2 of 3 parts'],
    [jwt.slice(0, -10), 'the signature of the JWT is not valid'],
    [`${head}.${body.slice(0, 40)}.${signature}`, 'the JWT is damaged'],
    [`${head}.${'a'.repeat(2 ** 20)}.${signature}`, 'the JWT is too large'],
    [forged({name: 'B'}), 'the signature of the JWT is not valid'],
    [
      forged({}, base64({typ: 'JWT', alg: 'none'})),
      'the JWT is signed by "none", not by ed25519-nkey',
    ],
    [forged({}, base64({typ: 'JWT', alg: 'HS256'})), 'the JWT is signed by "HS256"'],
    [`${head}.${base64({sub: 'x'})}.${signature}`, 'it is not a NATS JWT'],
    [`${head}.${base64(null)}.x`, 'it is not a NATS JWT'],
    [
      forged({nats: {type: 'account', version: 3}}),
      'the JWT has version 3, but this release supports only versions up to 2',
    ],
    [forged({nats: {type: '__proto__'}}), 'the JWT has the unknown type "__proto__"'],
    [forged({sub: user.getPublicKey()}), 'the JWT does not contain the public key of its account'],
    [forged({iss: user.getPublicKey()}), 'the JWT is signed with the wrong type of key'],
    [
      signJwt({...claims, nats: {type: 'user'}, sub: user.getPublicKey()}, account),
      'it is the JWT of a user, not of an account',
    ],
  ])('is refused with an error that names the file: %#', (text, message) => {
    expect(() => readJwt(text, 'x.jwt', 'account')).toThrow(`x.jwt: ${message}`)
  })

  test('of version 1 is read in the form of version 2', () => {
    const nats = {pub: {allow: ['a']}, src: '10.0.0.0/8,192.0.2.0/24', max: 5}
    const old = {
      sub: user.getPublicKey(),
      name: 'u',
      type: 'user',
      tags: ['x'],
      issuer_account: 'A',
      nats,
    }

    const text = signOld(old, account)
    const {claims: read} = readJwt(text, 'x', 'user')
    expect(read).not.toHaveProperty('type')
    expect(read.nats).toEqual({
      type: 'user',
      tags: ['x'],
      issuer_account: 'A',
      subs: -1,
      data: -1,
      payload: -1,
      pub: {allow: ['a']},
      src: ['10.0.0.0/8', '192.0.2.0/24'],
    })

    const changed = text.replace(
      /\.[^.]*\./,
      `.${base64({...old, name: 'v', iss: account.getPublicKey()})}.`,
    )
    expect(() => readJwt(changed, 'x')).toThrow('the signature of the JWT is not valid')
  })

  test('that is damaged at any position is refused with an error', () => {
    for (let i = 0; i < 300; i++) {
      const at = Math.floor(Math.random() * (jwt.length - 1))
      const letter = String.fromCharCode(33 + Math.floor(Math.random() * 90))
      const broken = jwt.slice(0, at) + letter + jwt.slice(at + 1 + Math.floor(Math.random() * 3))

      // The last letter of a part has unused bits, so another letter can mean the same.
      if (
        broken === jwt ||
        Buffer.from(broken, 'base64url').equals(Buffer.from(jwt, 'base64url'))
      ) {
        continue
      }

      let thrown: unknown
      try {
        readJwt(broken, 'x')
      } catch (error) {
        thrown = error
      }

      expect(thrown, broken).toBeInstanceOf(CliError)
    }
  })
})
