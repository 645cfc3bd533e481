import {afterAll, beforeAll, describe, expect, test} from 'vitest'
import {LiveServers} from '#core/system-api/live.ts'
import {collectAnswers, type ServerQuestion} from '#core/system-api/servers.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {type System, startSystem} from '#support/servers/system.ts'

let system: System
let client: Client

beforeAll(async () => {
  system = await startSystem({clusters: {C1: 2, C2: 1, C3: 1}, versions: {N3: '2.10', N4: '2.9'}})
  client = await connectTo(system.url)
})

/** Sends a request, with enough time for a busy machine. */
const ask = async (
  question: ServerQuestion,
  {timeout = 20_000, url}: {timeout?: number; url?: string} = {},
) => {
  const nc = await connectAsCommand(url ?? system.url)
  const {answers, ...outcome} = await collectAnswers(new LiveServers(nc, timeout), question)
  return {...outcome, answers, names: answers.map(({server}) => server.name).toSorted()}
}

/** Adds a client of the system account that responds like a server. */
const alsoAnswer = async (kind: string, answers: string[]) => {
  const subscription = client.nc.subscribe(`$SYS.REQ.SERVER.PING.${kind}`, {
    callback: (_, message) => {
      for (const answer of answers) message.respond(answer)
    },
  })
  await client.nc.flush()
  return subscription
}

describe('a request to all servers', () => {
  test('ends when servers of all versions have responded', async () => {
    const {names, faults, serverCount} = await ask({kind: 'VARZ'}, {timeout: 100_000})
    expect({names, faults, active: serverCount}).toEqual({
      names: ['N1', 'N2', 'N3', 'N4'],
      faults: [],
      active: 4,
    })
  })

  test.each([
    [{name: 'N1'}, ['N1']],
    [{cluster: 'C1'}, ['N1', 'N2']],
    [{tags: ['AZ:n2']}, ['N2']],
    [{host: '127.0.0.1', cluster: 'C2'}, ['N3']],
  ])('%j', async (select, wanted) => {
    const {names, faults} = await ask({kind: 'VARZ', select}, {timeout: 100_000})
    expect({names, faults}).toEqual({names: wanted, faults: []})
  })

  test('does not match a part of a name', async () => {
    const error = {
      exitCode: 3,
      message: 'there is no server with name N',
      hint: 'the servers are N1, N2, N3, N4',
    }
    await expect(
      ask({kind: 'VARZ', select: {name: 'N'}}, {timeout: 100_000}),
    ).rejects.toMatchObject(error)
  })

  test('stops after the expected number of servers', async () => {
    const {answers, serverCount} = await ask({kind: 'STATSZ', expect: 1})
    expect([answers.length, serverCount]).toEqual([1, 4])
    const {names, faults} = await ask({kind: 'STATSZ', expect: 6}, {timeout: 4000})
    const missing = {problem: 'it did not answer'}
    expect({names, faults}).toEqual({names: ['N1', 'N2', 'N3', 'N4'], faults: [missing, missing]})
  })

  test('fails outside the system account', async () => {
    await expect(ask({kind: 'VARZ'}, {url: system.appUrl})).rejects.toMatchObject({exitCode: 4})
  })

  test('requests the usage of the own account', async () => {
    const {names} = await ask({kind: 'STATZ'}, {url: system.appUrl})
    expect(names).not.toEqual([])
  })

  test('reports an error of all servers', async () => {
    const question: ServerQuestion = {kind: 'CONNZ', options: {filter_subject: 'a'}}
    await expect(ask(question)).rejects.toThrow(
      'filter by subject only valid with account filtering (500)',
    )
  })

  test('returns all pages of a long list', async () => {
    for (let i = 0; i < 4; i++) await connectTo(system.servers[0]!.url.replace('://', '://app:p@'))
    const question: ServerQuestion = {
      kind: 'CONNZ',
      options: {limit: 2, acc: 'APP'},
      select: {name: 'N1'},
    }

    const {answers, faults} = await ask(question)
    const clients = answers.flatMap(({data}) =>
      (data.connections as {cid: number}[]).map(({cid}) => cid),
    )
    expect(answers.length).toBeGreaterThan(1)
    expect(new Set(clients).size).toBe(answers[0]!.data.total)
    expect(clients).toHaveLength(answers[0]!.data.total as number)
    expect(faults).toEqual([])
    expect((await ask({...question, onePage: true})).answers).toHaveLength(1)
  })

  test('reports invalid responses, and ignores duplicates', async () => {
    const odd = [
      '{"server":{"name":"X"},"error":{"code":500,"description":"no"}}',
      '',
      'nonsense',
      '[]',
      '{"server":7}',
    ]

    const [again] = (await ask({kind: 'HEALTHZ', select: {name: 'N1'}})).answers
    const subscription = await alsoAnswer('HEALTHZ', [again!.text, again!.text, ...odd])
    const {names, faults} = await ask({kind: 'HEALTHZ', expect: 5}, {timeout: 4000})
    subscription.unsubscribe()
    expect(names).toEqual(['N1', 'N2', 'N3', 'N4'])

    expect(faults).toEqual([
      {server: 'X', problem: 'no', code: 500},
      {problem: 'its answer is not JSON'},
      {problem: 'its answer is not JSON'},
      {problem: 'its answer is not a JSON object'},
      {problem: 'its answer has no data'},
    ])
  })
})

test('sends one request to all servers if their number turns out to be lower', async () => {
  // M1 has restarted, and the other 49 servers still count its old id.
  const names = Array.from({length: 50}, (_, i) => `M${i}`)
  const answerOf = (name: string, data: object) =>
    JSON.stringify({server: {name, id: name, time: '2026-01-31T12:00:00Z'}, data})
  const statisticsOf = (name: string) =>
    name === 'M1'
      ? {active_servers: 50, start: '2026-01-31T11:59:50Z'}
      : {active_servers: 51, start: '2026-01-01T00:00:00Z'}

  // Servers do not respond in this account.
  const url = system.appUrl.split(',')[0]!
  const {nc} = await connectTo(url)
  let requestsToAll = 0
  const subscriptions = [
    nc.subscribe('$SYS.REQ.SERVER.PING', {
      callback: (_, request) => {
        for (const name of names) request.respond(answerOf(name, statisticsOf(name)))
      },
    }),
    nc.subscribe('$SYS.REQ.SERVER.*.ROUTEZ', {
      callback: (_, request) => {
        const target = request.subject.split('.')[3]!
        if (target === 'PING') requestsToAll++
        for (const name of target === 'PING' ? names : [target]) request.respond(answerOf(name, {}))
      },
    }),
  ]
  await nc.flush()

  const {answers, faults} = await ask({kind: 'ROUTEZ'}, {url})
  for (const subscription of subscriptions) await subscription.drain()
  expect([answers.length, faults, requestsToAll]).toEqual([50, [], 1])
})

test('requests from many servers are limited to 50 at a time', async () => {
  const names = Array.from({length: 120}, (_, i) => `M${i}`)
  const answerOf = (name: string, data: object) => JSON.stringify({server: {name, id: name}, data})

  // Servers do not respond in this account.
  const url = system.appUrl.split(',')[0]!
  const {nc} = await connectTo(url)
  const waiting: (() => void)[] = []
  let most = 0
  nc.subscribe('$SYS.REQ.SERVER.PING', {
    callback: (_, request) => {
      for (const name of names) request.respond(answerOf(name, {active_servers: names.length}))
    },
  })

  nc.subscribe('$SYS.REQ.SERVER.*.VARZ', {
    callback: (_, request) => {
      waiting.push(() => request.respond(answerOf(request.subject.split('.')[3]!, {})))
      most = Math.max(most, waiting.length)
      // After a round trip, further requests would have arrived.
      void nc.flush().then(() => waiting.shift()?.())
    },
  })
  await nc.flush()

  const {answers, faults} = await ask({kind: 'VARZ'}, {url})
  expect(answers.map(({server}) => server.name).toSorted()).toEqual(names.toSorted())
  expect(faults).toEqual([])
  expect(most).toBeLessThanOrEqual(50)
})

describe('a server that hangs', () => {
  beforeAll(() => system.servers[2]!.freeze())
  afterAll(() => system.servers[2]!.thaw())

  test('is reported, and the responses of others are returned', async () => {
    const {names, faults} = await ask(
      {kind: 'VARZ'},
      {timeout: 4000, url: system.servers[0]!.url.replace('://', '://sys:p@')},
    )
    expect(names).toEqual(['N1', 'N2', 'N4'])
    expect(faults).toEqual([{problem: 'it did not answer'}])
  })
})
