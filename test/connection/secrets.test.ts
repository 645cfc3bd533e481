import {describe, expect, test} from 'vitest'
import {nkeyAuth, operatorAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {Store} from '../commands/context/support.ts'

const {seed} = nkeyAuth()
const {jwt, creds} = operatorAuth().user()
const nowhere = ['-s', NOWHERE, '--timeout', '1s']

/** Secrets that are given instead of a file name by mistake. */
const given = {
  seed,
  'a seed in small letters': seed.toLowerCase(),
  'a seed that was cut': seed.slice(3),
  'a seed with a wrong letter': `${seed.slice(0, 30)}0${seed.slice(31)}`,
  jwt,
  'a JWT that was cut': jwt.slice(5),
  'credentials text': creds,
  'credentials in base64': Buffer.from(creds).toString('base64'),
}
/** Parts of a secret that no output may contain. */
const parts = (secret: string) =>
  secret
    .split(/\s+/)
    .filter((word) => word.length >= 20 && !word.includes('-----'))
    .map((word) => word.slice(5, 20))

const expectHidden = (output: string, secret: string) => {
  for (const part of parts(secret)) expect(output).not.toContain(part)
}

test.each(Object.entries(given))(
  '%s instead of a file name is never shown',
  async (name, secret) => {
    const flags = ['creds', 'nkey', 'seed', 'jwt', 'tlscert', 'tlskey', 'tlsca']
    const all = flags.flatMap((flag) => [`--${flag}`, secret])
    const variables = ['CREDS', 'NKEY', 'SEED', 'JWT', 'CERT', 'KEY', 'CA'].map((name) => [
      `NATS_${name}`,
      secret,
    ])
    const store = new Store()
    const keys = ['creds', 'nkey', 'user_seed', 'user_jwt', 'nsc', 'cert', 'key', 'ca']
    const context = {url: NOWHERE, ...Object.fromEntries(keys.map((key) => [key, secret]))}
    store.put('all', JSON.stringify(context))

    const publish = (flag: string) => () => nats(['pub', 'x', 'y', ...nowhere, `--${flag}`, secret])
    const always = [
      () => nats(['context', 'explain', ...nowhere, ...all]),
      publish('creds'),
      () => store.context(['validate', 'all']),
    ]

    const others = [
      () =>
        nats(['context', 'explain', '--json', ...nowhere], {env: Object.fromEntries(variables)}),
      ...['nkey', 'jwt', 'tlsca'].map(publish),
      () => nats(['pub', 'x', 'y', ...nowhere], {env: {NATS_JWT: secret, NATS_SEED: secret}}),
      () => store.context(['info', 'all']),
      () => store.context(['ls', '--json']),
    ]

    // All forms pass through the same function, so the other places are tested with two of them.
    for (const run of [...always, ...(/^(seed|credentials text)$/.test(name) ? others : [])]) {
      const {stdout, stderr} = await run()
      expectHidden(stdout + stderr, secret)
    }
  },
)

describe('a command line with a mistake in it', () => {
  const secret = 'hunter2'
  test.each([
    [['rtt', `--pasword=${secret}`], "unknown flag '--pasword'"],
    [['rtt', '--pasword', secret], "unknown flag '--pasword'"],
    [['--pasword', secret, 'rtt'], "unknown flag '--pasword'"],
    [[`--pasword=${secret}`, 'rtt'], "unknown flag '--pasword'"],
    [['rtt', `--password${secret}`], "unknown flag '--password…'"],
    [['rtt', `-P${secret}`], "unknown flag '-P'"],
    [['stream', 'info', '--tokn', secret], "unknown flag '--tokn'"],
    [['pub', 'x', 'y', '--password', 'my', secret], 'unexpected argument'],
    [['rtt', '--password', 'my', secret], 'is not a count'],
    [['--password', 'my', secret, 'rtt'], 'unknown command'],
    [['rtt', `nats://me:${secret}@h`], 'is not a count'],
    [['rtt', '-s', `nats://me:${secret},x@h`], 'has a comma before its @'],
    [['rtt', '-s', `me:${secret}@h:x`], 'has no valid port'],
    [['context', 'select', `nats://me:${secret}@h`], 'not a context name'],
    [['rtt', '--context', `nats://me:${secret}@h`], 'not a context name'],
    [['pub', 'x', 'y', '--socks-proxy', `me:${secret}@h`], 'is not a SOCKS5 proxy'],
    [['pub', 'x', 'y', '-H', `Authorization Bearer ${secret}`], 'has no colon'],
  ])('%j does not show the secret', async (words, expected) => {
    const {stdout, stderr, code} = await nats(words)
    expect({stdout, code}).toEqual({
      stdout: words[0] === 'rtt' && code === 2 ? stdout : '',
      code: 2,
    })
    expect(stdout + stderr).not.toContain(secret)
    expect(stderr).toContain(expected)
  })

  test('prints at most one line of a value', async () => {
    const long = 'x'.repeat(100_000)
    for (const words of [
      ['pub', 'x', 'y', long],
      ['rtt', '--timeout', long],
      [long],
      ['rtt', `--${long}`],
    ]) {
      const {stderr, code} = await nats(words)
      expect(code).toBe(2)
      expect(stderr.length).toBeLessThan(500)
    }
  })
})

test('explain shows neither the user of a proxy nor the query of a websocket URL', async () => {
  const words = [
    'context',
    'explain',
    '--socks-proxy',
    'socks5://me:hunter2@h:1',
    '-s',
    'ws://h/x?token=hunter2',
  ]
  for (const more of [[], ['--json']]) {
    const {stdout, stderr, code} = await nats([...words, ...more])
    expect(code).toBe(0)
    expect(stdout).toContain('socks5://me:***@h:1')
    expect(stdout).toContain('ws://h:80/x?***')
    expect(stdout + stderr).not.toContain('hunter2')
  }
})
