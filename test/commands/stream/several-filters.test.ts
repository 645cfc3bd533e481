// Servers before 2.11.17, 2.12.15 and 2.14.0 omit messages for some combinations of filters.
import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const CONSUMERS_ONLY = [
  '$JS.API.STREAM.INFO.>',
  '$JS.API.CONSUMER.CREATE.*.*',
  '$JS.API.CONSUMER.DELETE.>',
  '$JS.API.CONSUMER.INFO.>',
  '$JS.API.CONSUMER.MSG.NEXT.>',
  '$JS.FC.>',
]
const config = passwordAuth([
  {user: 'admin', password: 'p', permissions: {}},
  {user: 'reader', password: 'p', permissions: {publish: {allow: CONSUMERS_ONLY}}},
])

describe.each(['2.10', 'newest'] as const)('on server %s', async (version) => {
  const server = await startServer({jetstream: true, version, config})
  const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
  const admin = server.nats.on(() => urlOf('admin'))
  const {createStream, store} = await connectTo(urlOf('admin'))
  await createStream('S', {subjects: ['a', 'a.>', 'other']})
  const subjects = ['a.x.y', 'a.x.y', 'other', 'a', 'a.z.y', 'a', 'other', 'other']
  await store(subjects.map((subject, i) => ({subject, body: String(i + 1)})))

  describe.each(['admin', 'reader'])('%s', (user) => {
    test.each([
      ["stream cat S --subject a --subject 'a.>'", '12456'],
      ["stream cat S --subject a --subject 'a.>' --last 3", '456'],
      ["stream cat S --subject 'a.x.*' --subject 'a.*.y'", '125'],
      ["sub --stream S a 'a.>' --all --terminate-at-end", '12456'],
      ["sub --stream S a 'a.>' --last --count 1", '6'],
      ["sub --stream S a 'a.>' --last-per-subject --terminate-at-end", '256'],
    ])('%s prints %s', async (line, bodies) => {
      const {stdout, stderr, code} = await server.nats(`${line} --raw`, {
        env: {NATS_URL: urlOf(user)},
      })
      expect([stdout.replaceAll('\n', ''), code], stderr).toEqual([bodies, 0])
    })

    test.each([
      ['--all', [4, 3, 2, 1, 0]],
      ['--start-sequence 3', [2, 1, 0]],
      ['--last', [0]],
      ['--last-per-subject', [2, 1, 0]],
    ])('with %s, only matching messages are pending', async (start, pending) => {
      const line = `sub --stream S a 'a.>' ${start} --count ${pending.length} --json`
      const {stdout} = await server.nats(line, {env: {NATS_URL: urlOf(user)}})
      expect(stdout.match(/(?<="pending":)\d+/g)?.map(Number)).toEqual(pending)
    })
  })

  test('a message that two filters match counts once', async () => {
    const {stdout} = await admin("stream cat S --subject 'a.x.*' --subject 'a.*.y' --last 3 --raw")
    expect(stdout).toBe('1\n2\n5\n')
  })

  test('an invalid subject is refused', async () => {
    await admin.fails(
      'stream cat S --subject a..b --subject a',
      2,
      '--subject "a..b" has an empty token',
    )
  })

  test('only a newer server gets the filters', async () => {
    const {stderr} = await admin("stream cat S --subject a --subject 'a.>' --trace")
    expect(stderr.includes('"filter_subjects":["a","a.>"]')).toBe(version === 'newest')
  })

  // Server 2.10 needs milliseconds for each message that it matches with a list of filters.
  test('an older server gets no list of filters for a stream', async () => {
    const {stderr} = await admin('stream cat S --subject a --subject other --trace')
    const creation = stderr.split('\n').find((line) => line.includes('"deliver_subject"'))!
    expect(creation.includes('filter_subject')).toBe(version === 'newest')
  })

  test.each(['--history', ''])('kv export %s of two keys receives no others', async (flag) => {
    await admin('kv add LARGE')
    const keys = [...Array.from({length: 500}, (_, i) => `u${i}`), 'u7.a']
    await store(keys.map((key) => ({subject: `$KV.LARGE.${key}`, body: 'x'.repeat(1000)})))
    let received = 0
    const {url} = await startProxy(server, (client, upstream) => {
      client.pipe(upstream).pipe(client)
      upstream.on('data', ({length}) => (received += length))
    })
    const exportKeys = async (names: string) => {
      const env = {NATS_URL: url.replace('://', '://admin:p@')}
      const {stdout} = await server.nats(`kv export LARGE ${names} ${flag}`, {env})
      return stdout.match(/(?<="key":")[^"]+/g)
    }

    expect(await exportKeys('u7 u70')).toEqual(['u7', 'u70'])
    expect(received).toBeLessThan(50_000)
    expect(await exportKeys('u7 u7.a u70')).toEqual(['u7', 'u70', 'u7.a'])
  })

  test.each(['--history', ''])('kv export %s has the keys of each pattern', async (flag) => {
    await admin.each([
      'kv add K',
      ...['app.a', 'app.b', 'app', 'z'].map((key) => `kv put K ${key} x`),
    ])
    const {stdout} = await admin(`kv export K app 'app.>' ${flag}`)
    expect(stdout.match(/(?<="key":")[^"]+/g)?.sort()).toEqual(['app', 'app.a', 'app.b'])
  })
})
