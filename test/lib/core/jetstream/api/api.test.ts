import {headers, type Msg} from '@nats-io/nats-core'
import {beforeAll, describe, expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {explainApiError} from '#core/jetstream/hints/explain.ts'
import {publishOne} from '#core/jetstream/publish/one.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const config = `
  jetstream: {domain: hub}
  accounts {
    JS: {jetstream: enabled, users: [{user: js, password: p}, {
      user: limited, password: p,
      permissions: {publish: {allow: ["$JS.API.INFO", "bad.>"]}}
    }]}
    NONE: {users: [{user: none, password: p}]}
  }`

const {url} = await startServer({config, jetstream: true})
const connection = await as('js')

function as(user: string) {
  return connectAsCommand(url.replace('://', `://${user}:p@`))
}
const api = (options: object = {}, over = connection) =>
  new JetStreamApi(over, {timeout: 60_000, ...options})

/** Simulates an API, in which `answer` responds to the requests. */
function simulated(answer: (request: Msg) => void, timeout = 60_000) {
  const subscription = connection.subscribe('bad.>', {
    callback: (_error, request) => answer(request),
  })
  return {
    api: api({prefix: 'bad', timeout}),
    [Symbol.dispose]: () => subscription.unsubscribe(),
  }
}

describe('JetStreamApi', () => {
  test('sends and receives objects unchanged', async () => {
    const config = {name: 'ONE', subjects: ['one'], storage: 'memory'}
    expect(await api().request('STREAM.CREATE.ONE', config)).toMatchObject({config})
    expect((await api().list<string>('STREAM.NAMES', 'streams')).items).toEqual(['ONE'])
    expect((await api().list('CONSUMER.LIST.ONE', 'consumers')).items).toEqual([])
  })

  test('uses a domain, or a prefix, which takes precedence', async () => {
    expect(await api({domain: 'hub'}).request('INFO')).toMatchObject({domain: 'hub'})
    expect(await api({domain: 'other', prefix: '$JS.hub.API'}).request('INFO')).toMatchObject({
      domain: 'hub',
    })
  })

  test.each([
    ['STREAM.INFO.NONE', undefined, 3, 'stream not found (10059)'],
    ['CONSUMER.INFO.ONE.NONE', undefined, 3, 'consumer not found (10014)'],
    ['STREAM.MSG.GET.ONE', {seq: 5}, 3, 'no message found (10037)'],
    [
      'STREAM.CREATE.ONE',
      {name: 'ONE', subjects: ['two']},
      8,
      'stream name already in use with a different',
    ],
    [
      'STREAM.CREATE.TWO',
      {name: 'TWO', subjects: ['*']},
      8,
      'subjects overlap with an existing stream (10065)',
    ],
    ['STREAM.CREATE.TWO', {name: 'THREE'}, 1, '(10056)'],
  ])('reports the error of the server for %s %j', async (subject, payload, exitCode, message) => {
    const error = await api()
      .request(subject, payload)
      .catch((thrown) => thrown)
    expect(error.message).toContain(message)
    expect(error).toMatchObject({exitCode})
  })

  test('repeats a query without a response, as in an election, but sends a change only once', async () => {
    const asked: string[] = []
    using _ = simulated((request) => {
      asked.push(request.subject)
      if (asked.length === 2) request.respond('{"streams": 2}')
    })
    expect(await api({prefix: 'bad', timeout: 100_000}).request('INFO')).toEqual({streams: 2})
    await expect(
      api({prefix: 'bad', timeout: 4000}).request('STREAM.DELETE.X'),
    ).rejects.toMatchObject({exitCode: 6})
    expect(asked).toEqual(['bad.INFO', 'bad.INFO', 'bad.STREAM.DELETE.X'])
  })

  test('repeats a request after a temporary error, unless the repetition could change more', async () => {
    const unavailable =
      '{"error": {"code": 503, "err_code": 10008, "description": "temporarily unavailable"}}'
    let asked: string[] = []
    using _ = simulated((request) => {
      const isFirst = !asked.includes(request.subject)
      asked.push(request.subject)
      const gone = '{"error": {"code": 404, "err_code": 10059, "description": "stream not found"}}'
      const later = /DELETE/.test(request.subject) ? gone : '{"success": true}'
      request.respond(isFirst ? unavailable : later)
    })

    const patient = api({prefix: 'bad', timeout: 10_000})
    for (const subject of [
      'STREAM.PURGE.X',
      'STREAM.INFO.X',
      'CONSUMER.CREATE.X.C',
      'STREAM.DELETE.X',
    ]) {
      asked = []
      expect(await patient.request(subject)).toEqual({success: true})
      expect(asked).toEqual([`bad.${subject}`, `bad.${subject}`])
    }

    for (const subject of [
      'STREAM.LEADER.STEPDOWN.X',
      'STREAM.MSG.DELETE.X',
      'STREAM.PEER.REMOVE.X',
    ]) {
      asked = []
      await expect(patient.request(subject)).rejects.toMatchObject({errCode: 10008})
      expect(asked).toEqual([`bad.${subject}`])
    }
  })

  test('reports a temporary error that persists', async () => {
    using bad = simulated(
      (request) =>
        request.respond('{"error": {"code": 503, "err_code": 10008, "description": "x"}}'),
      1000,
    )
    await expect(bad.api.request('STREAM.PURGE.X')).rejects.toMatchObject({
      errCode: 10008,
      exitCode: 1,
    })
  })

  test('reports that JetStream is missing, not permitted, or too slow', async () => {
    const nowhere = expect(api({domain: 'nowhere'}).request('INFO')).rejects
    await nowhere.toMatchObject({
      exitCode: 7,
      message: 'JetStream is not available: nothing answers on $JS.nowhere.API',
    })

    const account = expect(api({}, await as('none')).request('INFO')).rejects
    await account.toMatchObject({exitCode: 7, errCode: 10039})
    const limited = expect(api({}, await as('limited')).request('STREAM.NAMES')).rejects
    await limited.toMatchObject({
      exitCode: 4,
      message:
        'not permitted to publish to "$JS.API.STREAM.NAMES": Permissions Violation for Publish to "$JS.API.STREAM.NAMES"',
    })

    using silent = simulated(() => {}, 300)
    const late = expect(silent.api.request('INFO')).rejects
    await late.toMatchObject({exitCode: 6, message: 'no answer to bad.INFO within 300ms'})
  })

  test.each([
    ['', 'cannot read the answer to bad.INFO: it is something that is not JSON'],
    ['{"a":', 'cannot read the answer to bad.INFO: it is something that is not JSON'],
    ['null', 'cannot read the answer to bad.INFO: it is not a JSON object'],
    ['[1]', 'cannot read the answer to bad.INFO: it is not a JSON object'],
    ['"text"', 'cannot read the answer to bad.INFO: it is not a JSON object'],
    ['{"error":{}}', 'unknown JetStream error (0)'],
    ['{"error":{"code":null,"description":{}}}', 'unknown JetStream error (0)'],
    ['{"error":"went wrong"}', 'went wrong (0)'],
  ])('describes the invalid response %j', async (answer, message) => {
    using odd = simulated((request) => request.respond(answer))
    await expect(odd.api.request('INFO')).rejects.toMatchObject({exitCode: 1, message})
  })

  test('reports the status of a response without a body', async () => {
    using odd = simulated((request) =>
      request.respond('', {headers: headers(409, 'Server Shutdown')}),
    )
    const message = 'cannot read the answer to bad.INFO: it is status 409 Server Shutdown'
    await expect(odd.api.request('INFO')).rejects.toMatchObject({message})
  })
})

describe('explain', () => {
  beforeAll(async () => {
    await api().request('STREAM.CREATE.ORDERS', {name: 'ORDERS', subjects: ['orders.>']})
    await api().request('CONSUMER.DURABLE.CREATE.ORDERS.SHIPPING', {
      stream_name: 'ORDERS',
      config: {durable_name: 'SHIPPING', ack_policy: 'explicit'},
    })
  })

  test.each([
    ['STREAM.INFO.ORDER', 'stream not found (10059): ORDER', 'did you mean ORDERS?'],
    ['STREAM.PURGE.orders', 'stream not found (10059): orders', 'did you mean ORDERS?'],
    ['STREAM.MSG.GET.ORDRES', 'stream not found (10059): ORDRES', 'did you mean ORDERS?', {seq: 1}],
    [
      'STREAM.INFO.RETURNS',
      'stream not found (10059): RETURNS',
      '`nats stream ls` lists the streams of the domain hub; --js-domain selects another one',
    ],
    [
      'CONSUMER.INFO.ORDERS.SHIPING',
      'consumer not found (10014): ORDERS > SHIPING',
      'did you mean SHIPPING?',
    ],
    [
      'CONSUMER.INFO.ORDERS.BILLING',
      'consumer not found (10014): ORDERS > BILLING',
      '`nats consumer ls ORDERS` lists the consumers',
    ],
    [
      'STREAM.CREATE.NEW',
      'subjects overlap with an existing stream (10065): orders.new is already stored by stream ORDERS',
      'change the subjects of stream ORDERS, so that none overlaps with it',
      {name: 'NEW', subjects: ['new', 'orders.new']},
    ],
  ])('explains the error of %s', async (subject, message, hint, payload?: object) => {
    const error = await api()
      .request(subject, payload)
      .catch((error: Error) => error as Error)
    await explainApiError(error)
    expect(error).toMatchObject({message, hint})
  })
})

describe('publishOne', () => {
  test('waits for a stream without a leader', async () => {
    // `publishOne` looks up the stream only after a message without responders. From then on, the
    // stream responds.
    using found = simulated((lookup) => {
      connection.subscribe('late', {
        callback: (_error, message) => void message.respond('{"stream":"S","seq":7}'),
      })
      lookup.respond('{"streams":[{"config":{"name":"S"}}]}')
    })
    expect(await publishOne(found.api, {subject: 'late', data: Buffer.from('x')})).toMatchObject({
      seq: 7,
    })
  })

  test('does not take an empty response for a message with the same ID', async () => {
    connection.subscribe('empty', {callback: (_error, message) => void message.respond()})
    const publishing = publishOne(api(), {subject: 'empty', data: Buffer.from('x')})
    await expect(publishing).rejects.toThrow('the response is empty; it may or may not be stored')
  })

  test('reports that no stream stores the subject', async () => {
    const publishing = publishOne(api(), {subject: 'nobody', data: Buffer.from('x')})
    await expect(publishing).rejects.toThrow('no stream stores "nobody"')
  })
})
