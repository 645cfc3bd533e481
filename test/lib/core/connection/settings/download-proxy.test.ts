import {expect, test} from 'vitest'
import {findDownloadProxy} from '#core/connection/settings/download-proxy.ts'

const find = (url: string, env: Record<string, string>) =>
  findDownloadProxy(new URL(url), undefined, env)?.href

test('the variable depends on the scheme, and its URL may lack one', () => {
  const env = {HTTPS_PROXY: 'secure:3128', http_proxy: 'https://plain'}
  expect(find('https://a.test', env)).toBe('http://secure:3128/')
  expect(find('http://a.test', env)).toBe('https://plain/')
  expect(find('http://a.test', {HTTPS_PROXY: 'secure'})).toBeUndefined()
})

test.each([
  ['*', true],
  ['a.example.net', true],
  ['other, Example.NET', true],
  ['.example.net', true],
  ['*.example.net', true],
  ['a.example.net:8443', true],
  ['a.example.net:443', false],
  ['ample.net', false],
  [',', false],
])('NO_PROXY=%s makes an exception: %s', (NO_PROXY, isDirect) => {
  const proxy = find('https://a.example.net:8443', {HTTPS_PROXY: 'proxy', NO_PROXY})
  expect(proxy === undefined).toBe(isDirect)
})

test('another kind of proxy is refused without showing its password', () => {
  expect(() => find('https://a.test', {HTTPS_PROXY: 'socks5://me:secret@proxy'})).toThrow(
    /^HTTPS_PROXY is not the URL of an HTTP proxy: http:\/\/HOST:PORT$/,
  )
})
