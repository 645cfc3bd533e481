import {createUser} from '@nats-io/nkeys'
import {describe, expect, test} from 'vitest'
import {maskSecrets, maskUnparsedUrl, mayBeSecret} from '#core/base/secrets.ts'
import {quote} from '#core/base/text.ts'
import {shownServers, shownUrl} from '#core/connection/settings/shown-urls.ts'

const seed = new TextDecoder().decode(createUser().getSeed())
const jwt = 'eyJ0eXAiOiJKV1QifQ.eyJqdGkiOiJYIn0.c2lnbmF0dXJl'

test.each([
  [`seed ${seed}.`, 'seed ***.'],
  [`jwt ${jwt}`, 'jwt ***'],
  [`-----BEGIN NATS USER JWT-----\n${jwt}\n------END NATS USER JWT------\nrest`, '***\nrest'],
  ['-----BEGIN PRIVATE KEY-----\nMIIabc', '***'],
  ['data:;base64,U1VBQQ== given', 'data:;base64,*** given'],
  ['nats://me:secret@h:1 and nats://token@h:2', 'nats://me:***@h:1 and nats://***@h:2'],
  ['nats://me:se/cr@et@h:1,nats://h:2', 'nats://me:***@h:1,nats://h:2'],
  ['socks5://me:se,cr,et@h:1,nats://h:2', 'socks5://me:***@h:1,nats://h:2'],
  ['{"url":"nats://h:1","mail":"me@h"}', '{"url":"nats://h:1","mail":"me@h"}'],
  ['wss://h/path?token=sec,ret x', 'wss://h/path?*** x'],
  ['"ws://me:secret@h/?token=secret" x', '"ws://me:***@h/?***" x'],
  ['nats://h:4222', 'nats://h:4222'],
  ['nothing of the kind: stream ORDERS at 12:30', 'nothing of the kind: stream ORDERS at 12:30'],
])('%j is shown as %j', (text, shown) => expect(maskSecrets(text)).toBe(shown))

test.each([
  ['nats://h:4222', 'nats://h:4222'],
  ['h,other:1', 'h,other:1'],
  ['nats://user:secret@h', 'nats://user:***@h'],
  ['nats://secret@h', 'nats://***@h'],
  ['user:secret@h,tls://a:b@[::1]:1', 'user:***@h,tls://a:***@[::1]:1'],
  ['nats://user:se@cr:et/x@h', 'nats://***@h'],
  ['nats://user:s,ec,ret@h', 'nats://***@h'],
  ['nats://user:12,34@h', 'nats://***@h'],
  ['user:s,ec,ret@h', '***@h'],
  ['ws://h:80/x?token=secret', 'ws://h:80/x?***'],
  ['[::1]:4222,::1', '[::1]:4222,::1'],
  ['', ''],
])('the URL %s is shown as %s', (url, shown) => expect(shownServers(url)).toBe(shown))

test.each([
  ['socks5://h:1080', 'socks5://h:1080'],
  ['socks5://user:s,e@c,ret@h:1080', 'socks5://user:***@h:1080'],
  ['https://secret@h/releases', 'https://***@h/releases'],
  ['http://user:12/34@h', 'http://***@h'],
  ['http://user:se@cr/et@h', 'http://***@h'],
  ['user:sec,ret@h:1080', '***@h:1080'],
])('the proxy or mirror %s is shown as %s', (url, shown) => expect(shownUrl(url)).toBe(shown))

describe('a value that should be a file name', () => {
  test.each([
    'user.creds',
    './nofile.nk',
    '~/.local/share/nats/nsc/keys/creds/O/A/user.creds',
    `/keys/U/DX/UDX${'A2'.repeat(26)}D.nk`,
    'C:\\Users\\me\\user.creds',
    'My Documents/the credentials of production.creds',
    'file:///var/run/secrets/kubernetes.io/0a1b2c3d4e5f60718293a4b5c6d7e8f9/creds',
  ])('may be shown: %s', (value) => expect(mayBeSecret(value)).toBe(false))

  test.each([
    seed,
    ` ${seed}\n`,
    seed.toLowerCase(),
    seed.slice(0, 20),
    seed.slice(3),
    seed.replace(/.{8}/g, '$& '),
    `${seed.slice(0, 20)}.${seed.slice(21)}`,
    jwt,
    jwt.slice(5),
    Buffer.from(`-----BEGIN NATS USER JWT-----\n${jwt}`).toString('base64'),
    'two\nlines',
  ])('may be a secret: %j', (value) => expect(mayBeSecret(value)).toBe(true))
})

test('long texts are masked in linear time', () => {
  const harmless = ['x', 'a.', 'nats://', 'nats://u:', 'data:', 'u:p@']
  for (const part of [...harmless, 'eyJ', 'S', '-----BEGIN', 'ws://h?']) {
    const text = part.repeat(200_000 / part.length)
    // A pattern that is quadratic takes minutes.
    for (const mask of [maskSecrets, maskUnparsedUrl]) {
      const masked = mask(text)
      expect(mask(masked), part).toBe(masked)
    }

    expect(mayBeSecret(text), part).toBe(!harmless.includes(part))
    expect(quote(text).length, part).toBeLessThan(110)
  }
})

test('a value is quoted on one line, cut, and without secrets', () => {
  expect(quote('a\n"b"')).toBe('"a\\n\\"b\\""')
  expect(quote('x'.repeat(100_000))).toBe(`"${'x'.repeat(100)}…"`)
  expect(quote('nats://u:secret@h')).toBe('"nats://u:***@h"')
})
