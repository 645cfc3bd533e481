import {beforeEach, describe, expect, test, vi} from 'vitest'
import {emptyContext} from '#core/connection/context-store/context.ts'
import {givenSettings, withGiven} from '#topics/context/command.ts'
import {contextFromYaml, contextToYaml} from '#topics/context/edit.ts'
import {maskedContext} from '#topics/context/masked.ts'
import {checkReference} from '#topics/context/references.ts'
import {renderContext} from '#topics/context/render.ts'

const SEED = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY'

beforeEach(() => {
  vi.stubEnv('HOME', '/home/me')
  vi.stubEnv('XDG_CONFIG_HOME', undefined)
  return () => vi.unstubAllEnvs()
})

describe('the output for a context', () => {
  const saved = (settings: object) => ({
    name: 'x',
    path: '/p',
    context: {...emptyContext, ...settings},
  })

  test.each([
    {token: 'secret'},
    {password: 'secret'},
    {url: 'nats://u:secret@h'},
    {socks_proxy: 'socks5://u:secret@h'},
    {creds: 'data:;base64,secret'},
    {nkey: SEED},
    {user_seed: ` ${SEED}\n`},
    {user_seed: 'secretseed'},
    {user_jwt: 'eyJsecret0.eyJsecret0.x'},
    {url: 'ws://h/?token=secret'},
    {socks_proxy: 'u:secret@h'},
    {creds: `-----BEGIN NATS USER JWT-----\nsecret\n------END NATS USER JWT------\n${SEED}`},
    {nkey: SEED.toLowerCase().replace('suacs', 'secret')},
    {ca: SEED.slice(0, 30)},
    {nsc: SEED},
  ])('contains no secret: %j', (settings) => {
    const shown = renderContext(saved(settings)) + JSON.stringify(maskedContext(saved(settings)))
    expect(shown).not.toMatch(/secret|SUACS/)
  })

  test('text from a file cannot fake a line', () => {
    expect(renderContext(saved({description: 'a\nPath: b'}))).toContain('Description: a Path: b\n')
  })
})

test('checkReference finds the target of a reference, or explains the problem', () => {
  vi.stubEnv('THERE', 'x')
  expect(checkReference('creds', 'nsc://O/A/U')).toEqual({state: 'nsc'})
  expect(checkReference('creds', 'op://a/b/c')).toEqual({state: 'op'})
  expect(checkReference('creds', 'env://THERE')).toEqual({state: 'OK'})
  expect(checkReference('creds', 'env://NOT_THERE')).toMatchObject({
    state: 'ERROR',
    reason: 'the variable NOT_THERE is not set',
  })
  expect(checkReference('nkey', import.meta.filename)).toEqual({state: 'OK'})
  expect(checkReference('nkey', `file://${import.meta.filename}`)).toEqual({state: 'OK'})
  expect(checkReference('nkey', 'file://host/x')).toMatchObject({state: 'ERROR'})
  expect(checkReference('ca', '~/x')).toMatchObject({
    state: 'ERROR',
    reason: '~/x: there is no such file',
  })
  expect(checkReference('ca', import.meta.dirname)).toMatchObject({
    state: 'ERROR',
    reason: expect.stringContaining('not a file'),
  })
})

describe('settings from flags and variables', () => {
  test('a flag takes precedence over its variable, and empty variables are ignored', () => {
    const env = {
      NATS_URL: 'a',
      NATS_USER: 'b',
      NATS_TOKEN: '',
      NATS_TIMEOUT: '1s',
      NATS_CONTEXT: 'c',
    }
    expect(givenSettings({server: 'x', tlsfirst: false, timeout: '2s', password: ''}, env)).toEqual(
      {
        settings: {url: 'x', user: 'b', tls_first: false, password: ''},
        variables: ['NATS_USER'],
      },
    )
  })

  test('a user without a password is a token, unless the context has one', () => {
    const given = {settings: {user: 'u'}, variables: []}
    expect(withGiven(undefined, given)).toMatchObject({user: '', token: 'u'})
    expect(withGiven({...emptyContext, user: 'old', password: 'p'}, given)).toMatchObject({
      user: 'u',
      token: '',
      password: 'p',
    })
  })
})

describe('YAML', () => {
  const odd = {
    ...emptyContext,
    description: 'two\nlines: "x" # no comment\n',
    user: 'null',
    password: '  0x1F ',
    token: '*alias',
    url: 'nats://a:1, nats://b:2',
    nkey: '~',
    tls_first: true,
    windows_ca_certs_match: ['a', 'null', 'b: c'],
    color_scheme: 'é\u2028\u0000',
  }

  test('preserves every context', () => {
    expect(contextFromYaml(contextToYaml('x', odd))).toEqual({context: odd, notices: []})
    expect(contextFromYaml(contextToYaml('a\u0085b', emptyContext))).toEqual({
      context: emptyContext,
      notices: [],
    })
  })

  test.each([
    '',
    '# only a comment\n',
    'user:\nurl: ~\ndescription: null\ntls_first:\nwindows_ca_certs_match:\n',
  ])('%j sets nothing', (text) =>
    expect(contextFromYaml(text)).toEqual({context: emptyContext, notices: []}),
  )

  test.each([
    ['just text', 'line 1: settings must have the form NAME: VALUE'],
    ['- a', 'line 1: settings must have the form NAME: VALUE'],
    ['user: a\nuser: b', 'line 2: not YAML'],
    ['user: a\n\npass: secret', 'line 3: "pass" is not a valid context setting'],
    ['user: "a', 'line 1: not YAML'],
    ['user: a\ntoken: *secret', 'line 2'],
    ['password: |secret', 'line 1: not YAML: Block scalar header includes extra characters'],
    ['user: [a, "b" c]', 'line 1: not YAML: Missing , or : between flow sequence items'],
    ['- a\npassword: secret', 'line 2: not YAML'],
    ['? [a]\n: b', 'line 1'],
  ])('%j is refused', (text, expected) => {
    expect(() => contextFromYaml(text)).toThrow(expected)
    expect(() => contextFromYaml(text)).not.toThrow('secret')
  })
})
