import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const CREATE = '$JS.API.CONSUMER.CREATE.>'
const GET = '$JS.API.STREAM.MSG.GET.>'
const DIRECT = '$JS.API.DIRECT.GET.>'
const INFO = '$JS.API.STREAM.INFO.>'
const DENIED = {
  admin: [],
  nocreate: [CREATE],
  direct: [CREATE, GET],
  noinfo: [INFO],
  noget: [GET, DIRECT],
}
const config = passwordAuth(
  Object.entries(DENIED).map(([user, deny]) => ({
    user,
    password: 'p',
    permissions: {publish: {deny}},
  })),
)

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', async (version) => {
  const {port} = await startServer({jetstream: true, version, config})
  const as = (user: keyof typeof DENIED) => nats.on(() => `nats://${user}:p@127.0.0.1:${port}`)
  const {api, nc, createStream, store, storeNumbers, listen} = await connectTo(
    `nats://admin:p@127.0.0.1:${port}`,
  )

  const addConsumer = (stream: string, config: object) =>
    api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
      stream_name: stream,
      config: {durable_name: 'C', ack_policy: 'explicit', ...config},
    })

  const stateOf = async (stream: string) => (await api(`STREAM.INFO.${stream}`)).state

  /**
   * Creates an interest stream with 5 messages, which this server deletes for any other consumer if
   * it can have such.
   */
  async function createInterestStream(name: string) {
    const subject = `${name.toLowerCase()}.a`
    await createStream(name, {retention: version === '2.10' ? 'limits' : 'interest'})
    if (version !== '2.10') await addConsumer(name, {filter_subject: subject})
    await storeNumbers(subject, 5)
    if (version === '2.9') await addConsumer(name, {filter_subject: `${name.toLowerCase()}.b`})

    if (version === '2.10') {
      await api(`STREAM.UPDATE.${name}`, {
        ...(await api(`STREAM.INFO.${name}`)).config,
        retention: 'interest',
      })
    }
  }

  test('an interest stream is read without a consumer, and keeps its messages', async () => {
    await createInterestStream('I')
    const created = await listen('$JS.API.CONSUMER.CREATE.I.>')
    const outputs = {
      'stream cat I --raw': numbers(5),
      'stream cat I --raw --subject i.a --last 2': '3\n4\n',
      'stream cat I --raw --follow --limit 5': numbers(5),
      'stream grep I 3 --raw': '3\n',
      'sub --stream I --raw -T': numbers(5),
      'sub i.a --last-per-subject --raw --count 1': '4\n',
    }

    for (const [line, stdout] of Object.entries(outputs)) {
      expect(await as('admin')(line), line).toMatchObject({stdout, code: 0})
    }

    expect(await as('admin')('stream purge I --subject i.a --seq 3 --dry-run')).toMatchObject({
      code: 10,
    })
    expect(await as('noinfo')('stream cat I --raw')).toMatchObject({stdout: numbers(5), code: 0})

    expect(created.messages).toEqual([])
    expect(await stateOf('I')).toMatchObject({messages: 5})
  })

  test('new messages of an interest stream are polled while it has older ones', async () => {
    await createInterestStream('F')
    const following = as('admin').start('sub --stream F --new --raw --count 3')
    await following.waitFor('stderr', /Polling F without a consumer/)
    if (version === '2.10') await addConsumer('F', {})
    await storeNumbers(version === '2.9' ? 'f.b' : 'f.a', 3, 5)

    expect(await following.done).toMatchObject({stdout: numbers(3, 5), code: 0})
    expect(await stateOf('F')).toMatchObject({messages: 8})
  })

  test.skipIf(version === '2.9')(
    'a consumer takes over when the older messages are gone',
    async () => {
      await createStream('T', {retention: 'interest'})
      await addConsumer('T', {})
      await storeNumbers('t.a', 2)
      const following = as('admin').start('sub --stream T --raw --count 5')
      await following.waitFor('stderr', /Polling T/)
      await api('CONSUMER.DELETE.T.C')
      await until(async () => (await stateOf('T')).consumer_count === 1)
      await storeNumbers('t.a', 3, 2)

      expect(await following.done).toMatchObject({stdout: numbers(5), code: 0})
    },
  )

  test('without the permission to get messages, an interest stream is refused or read with a warning', async () => {
    await createStream('N', {retention: 'interest'})
    await addConsumer('N', {})
    await storeNumbers('n.a', 2)

    const {stdout, stderr, code} = await as('noget')('stream cat N --raw')

    expect(stderr).toContain('not permitted to publish to "$JS.API.STREAM.MSG.GET.N"')
    expect({stdout, code}).toEqual(
      version === '2.9' ? {stdout: '', code: 4} : {stdout: numbers(2), code: 0},
    )
  })

  test('users who may not create consumers read the same as others', async () => {
    await createStream('S', {allow_direct: true})
    const messages = Array.from({length: 300}, (_, i) => ({
      subject: `s.${i % 7}`,
      body: i % 11 ? String(i) : '',
      headers: i % 3 ? undefined : {Number: String(i)},
    }))
    await store(messages)
    for (const seq of [1, 2, 150, 300]) await api('STREAM.MSG.DELETE.S', {seq})
    const {message: middle} = await api('STREAM.MSG.GET.S', {seq: 200})

    await as('admin').each([
      'kv add B --history 3',
      'kv put B a 1',
      'kv put B a 2',
      'kv put B b 3',
      'kv del B b -f',
    ])
    await as('admin')('object add O')
    await as('admin')('object put O --name file -f', {stdin: 'x'.repeat(300_000)})
    await nc.flush()

    const lines = [
      'stream cat S --json',
      'stream cat S --json --subject s.3 --from 100 --to 200',
      `stream cat S --json --from ${middle.time}`,
      'stream cat S --json --last 160',
      'stream cat S --json --last 5 --subject s.1',
      'sub --stream S --json -T',
      'sub --stream S --json -T --headers-only',
      'sub --stream S --raw -T --last-per-subject',
      'sub --stream S s.2 --raw -T --last',
      'kv ls B',
      'kv history B a --json',
      'kv export B',
      'object ls O --json',
      'object cat O file',
    ]

    for (const line of lines) {
      const {stdout, code} = await as('admin')(line)
      expect({code, isEmpty: stdout === ''}, line).toEqual({code: 0, isEmpty: false})
      expect(await as('nocreate')(line), line).toMatchObject({stdout, code})
      if (line.includes(' S ')) expect(await as('direct')(line), line).toMatchObject({stdout, code})
    }
  })

  test('kv watch polls for users who may not create consumers', async () => {
    await as('admin').each(['kv add W', 'kv put W a old'])
    const watching = as('nocreate').start('kv watch W')
    await watching.waitFor('stderr', /Polling KV_W/)
    await as('admin')('kv put W a new')
    await watching.waitFor('stdout', /old\n.*new\n/)
    watching.kill()
    expect(await watching.done).toMatchObject({code: 0})
  })
})
