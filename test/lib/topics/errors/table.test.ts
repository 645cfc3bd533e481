import {headers, type MsgHdrs} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {commands, globalFlags, index} from '#support/program/build.ts'
import {splitWords} from '#support/run/shell-words.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {entryFaults, readErrorCodes} from '#topics/errors/table.ts'
import {interpret} from '../../../../src/argv.ts'

const codes = readErrorCodes()
const SECOND = 1_000_000_000

test('the built-in table is valid', () => {
  const faults = entryFaults(codes).flat()
  expect(faults).toEqual([])
})

test('help texts only mention existing commands and flags', () => {
  const known = new Set([
    ...Object.keys(globalFlags),
    ...commands.flatMap(({flags}) => Object.keys(flags)),
  ])
  const help = codes.map(({help}) => help).join(' ')
  const lines = [...help.matchAll(/`nats ([^`]+)`/g)].map((match) => match[1]!)
  const flags = [...help.matchAll(/--([a-z-]+)/g)].map((match) => match[1]!)
  expect(lines.length).toBeGreaterThan(30)

  for (const line of lines) {
    const request = interpret(splitWords(line), index)
    const command = commands.find(({id}) => request.kind === 'run' && id === request.id)
    expect(command, line).toBeDefined()
    const own = [...line.matchAll(/--([a-z-]+)/g)].map((match) => match[1]!)
    expect(
      own.filter((flag) => !command!.flags[flag]),
      line,
    ).toEqual([])
  }

  expect(flags.filter((flag) => !known.has(flag) && !['jetstream'].includes(flag))).toEqual([])
})

const S = {name: 'S', subjects: ['s.>'], max_msg_size: 100}
const X = {name: 'X', subjects: ['x']}
const PUSH = {deliver_subject: 'd'}

/** Rejected API requests, and rejected messages with their headers. */
const REFUSED: {
  [kind in 'stream' | 'consumer' | 'work queue' | 'message']: [
    code: number,
    subject: string,
    body: unknown,
  ][]
} = {
  stream: [
    [10058, 'CREATE.S', {name: 'S', subjects: ['other']}],
    [10056, 'CREATE.X', {name: 'Y'}],
    [10065, 'CREATE.X', {name: 'X', subjects: ['s.a']}],
    [10025, 'CREATE.X', {...X, retention: 'x'}],
    [10074, 'CREATE.X', {...X, num_replicas: 3}],
    [10133, 'CREATE.X', {...X, num_replicas: -1}],
    [10034, 'CREATE.X', {...X, mirror: {name: 'S'}}],
    [10031, 'CREATE.X', {name: 'X', mirror: {name: 'S'}, sources: [{name: 'S'}]}],
    [10140, 'CREATE.X', {name: 'X', sources: [{name: 'S'}, {name: 'S'}]}],
    [10052, 'CREATE.X', {name: 'X', subjects: ['x..y']}],
    [10059, 'INFO.NONE', {}],
    [10037, 'MSG.GET.S', {seq: 9}],
    [10003, 'MSG.GET.S', {}],
    [10109, 'PURGE.SEALED', {}],
    [10010, 'LEADER.STEPDOWN.S', {}],
    [10015, 'SNAPSHOT.S', {deliver_subject: 'a b'}],
  ],
  consumer: [
    [10014, 'INFO.S.NONE', undefined],
    [10148, 'CREATE.S.C', {config: {description: 'x'}, action: 'create'}],
    [10149, 'CREATE.S.D', {config: {}, action: 'update'}],
    [10017, 'CREATE.S.D', {config: {durable_name: 'E'}}],
    [10138, 'CREATE.S.D', {config: {filter_subjects: ['s.a', 's.>']}}],
    [10136, 'CREATE.S.D', {config: {filter_subject: 's.a', filter_subjects: ['s.b']}}],
    [10088, 'CREATE.S.D', {config: {idle_heartbeat: SECOND}}],
    [10089, 'CREATE.S.D', {config: {flow_control: true}}],
    [10108, 'CREATE.S.D', {config: {...PUSH, flow_control: true}}],
    [10083, 'CREATE.S.D', {config: {...PUSH, idle_heartbeat: 1}}],
    [10080, 'CREATE.S.D', {config: {...PUSH, max_waiting: 5}}],
    [10079, 'CREATE.S.D', {config: {deliver_subject: 'd.*'}}],
    [10081, 'CREATE.S.D', {config: {deliver_subject: 's.a'}}],
    [10086, 'CREATE.S.D', {config: {rate_limit_bps: 5}}],
    [10116, 'CREATE.S.D', {config: {backoff: [SECOND, SECOND], max_deliver: 1}}],
    [10094, 'CREATE.S.D', {config: {deliver_policy: 'by_start_sequence'}}],
    [10095, 'CREATE.S.D', {config: {sample_freq: 'x'}}],
    [10115, 'CREATE.S.D', {config: {max_expires: 1}}],
    [10159, 'CREATE.S.D', {config: {priority_policy: 'overflow'}}],
    [10196, 'CREATE.S.D', {config: {priority_groups: ['G']}}],
  ],
  'work queue': [
    [10084, 'CREATE.WQ.D', {config: {ack_policy: 'none'}}],
    [10101, 'CREATE.WQ.D', {config: {deliver_policy: 'new'}}],
    [10099, 'CREATE.WQ.D', {config: {}}],
    [10100, 'CREATE.WQ.D', {config: {filter_subject: 'wq.a'}}],
  ],
  message: [
    [10077, 'full', {}],
    [10054, 's.large', {}],
    [10060, 's.a', {'Nats-Expected-Stream': 'T'}],
    [10070, 's.a', {'Nats-Expected-Last-Msg-Id': '7'}],
    [10071, 's.a', {'Nats-Expected-Last-Sequence': '7'}],
    [10166, 's.a', {'Nats-TTL': '1h'}],
    [10168, 's.a', {'Nats-Incr': '1'}],
    [10174, 's.a', {'Nats-Batch-Id': 'b', 'Nats-Batch-Sequence': '1'}],
    [10188, 's.a', {'Nats-Schedule': '@every 1m', 'Nats-Schedule-Target': 's.b'}],
  ],
}

test('the table has the messages of the server', async () => {
  const {url} = await startServer({jetstream: true})
  const {nc, api, createStream, storeNumbers} = await connectTo(url)
  await createStream('S', S)
  await createStream('WQ', {retention: 'workqueue'})
  await createStream('SEALED')
  await api('STREAM.UPDATE.SEALED', {name: 'SEALED', subjects: ['sealed.>'], sealed: true})
  await createStream('FULL', {subjects: ['full'], max_msgs: 1, discard: 'new'})
  await storeNumbers('full', 1)

  const consumer = (stream: string, name: string, more: object = {}) => ({
    stream_name: stream,
    config: {name, ack_policy: 'explicit', ...more},
  })
  for (const stream of ['S', 'WQ']) await api(`CONSUMER.CREATE.${stream}.C`, consumer(stream, 'C'))

  const rows = Object.entries(REFUSED).flatMap(([kind, cases]) =>
    cases.map((row) => [kind, ...row] as const),
  )

  for (const [kind, code, subject, body] of rows) {
    const [, stream = '', name = ''] = subject.split('.')
    const {config, ...more} = (body ?? {}) as {config?: object}
    const request: unknown = config ? {...consumer(stream, name, config), ...more} : body
    const prefix = {
      stream: '$JS.API.STREAM.',
      consumer: '$JS.API.CONSUMER.',
      'work queue': '$JS.API.CONSUMER.',
    }[kind]

    const answer = prefix
      ? await nc.request(prefix + subject, request ? JSON.stringify(request) : '', {
          timeout: 30_000,
        })
      : await nc.request(subject, 'x'.repeat(subject === 's.large' ? 200 : 1), {
          timeout: 30_000,
          headers: headersOf(body as object),
        })

    const {error} = answer.json<{error: {code: number; err_code: number; description: string}}>()
    const entry = codes.find(({error_code}) => error_code === code)!
    expect({subject, ...error}).toMatchObject({subject, err_code: code, code: entry.code})
    expect(error.description).toMatch(patternOf(entry.description))
  }
})

function headersOf(fields: object): MsgHdrs {
  const all = headers()
  for (const [name, value] of Object.entries(fields)) all.set(name, value)
  return all
}

/** Placeholders such as `{err}` match any text. */
const patternOf = (description: string) =>
  new RegExp(`^${description.replace(/[.*+?()[\]|>=]/g, '\\$&').replace(/\{\w+\}/g, '.*')}$`)
