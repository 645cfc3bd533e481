import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {headerBlock, publishRaw} from '#support/servers/raw.ts'
import {startServer} from '#support/servers/server.ts'
import {offer} from '#support/servers/services.ts'
import type {Output} from '../../../src/help/help-json.ts'

const server = await startServer({jetstream: true})
const {nats, port} = server
const client = await connectTo(server.url)
await client.createStream('COPY')
await client.createStream('FROM')
await client.createStream('KV_B', {
  subjects: ['$KV.B.>'],
  max_msgs_per_subject: 5,
  allow_rollup_hdrs: true,
})

/** Messages that do not survive a conversion to plain text. */
const MESSAGES = [
  {block: headerBlock('A: 1\r\nA: 2\r\nName: caf\xe9\r\n'), data: Buffer.of(0xff, 0, 10)},
  {
    block: headerBlock('Gr\xc3\xb6\xc3\x9fe: gro\xc3\x9f\r\n'),
    data: Buffer.from('{"data": "Jürgen"}\r\n\u2028'),
  },
  {block: headerBlock('Empty: \r\n'), data: Buffer.alloc(0)},
  {data: Buffer.from('aGVsbG8=')},
]
const COUNT = MESSAGES.length
const ALL = new RegExp(`^([^\\n]+\\n){${COUNT}}`)
const KEYS = MESSAGES.map((_, i) => `k${i}`)

const send = (subject: (i: number) => string, reply?: string) =>
  publishRaw(
    port,
    MESSAGES.map((message, i) => ({...message, subject: subject(i), reply})),
  )
await send(() => 'from.a')
await send((i) => `$KV.B.k${i}`)

const print = async (command: string) => {
  const {stdout, stderr, code} = await nats(`${command} --json`)
  expect({stderr, code}, command).toEqual({stderr: '', code: 0})
  return stdout
}
/** Runs a command once for each message. */
const printEach = async (command: (i: number) => string) => {
  const outputs: string[] = []
  for (let i = 0; i < COUNT; i++) outputs.push(await print(command(i)))
  return outputs.join('')
}
/** Sends the messages to a running command, and ends it when it has printed them. */
async function printLive(command: string, subject: string, reply?: string): Promise<string> {
  const running = nats.start(`${command} --json`)
  await until(async () =>
    (await (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()).includes(`"${subject}"`),
  )
  await send(() => subject, reply)
  await running.waitFor('stdout', ALL)
  running.kill('SIGINT')
  return (await running.done).stdout
}
async function consumer(name: string): Promise<string> {
  const config = {durable_name: name, ack_policy: 'explicit'}
  await client.api(`CONSUMER.DURABLE.CREATE.FROM.${name}`, {stream_name: 'FROM', config})
  return `FROM ${name}`
}
/** Answers a request with the message of this number. */
const respond = (number: string, reply: string | undefined) =>
  void publishRaw(port, [{...MESSAGES[Number(number)]!, subject: reply!}])

/** For each command that prints messages as JSON, a function that prints MESSAGES with it. */
const PRINTERS: {[id: string]: () => Promise<string>} = {
  subscribe: () => printLive('subscribe live', 'live'),
  reply: () => printLive('reply asked', 'asked', 'answers'),
  'service:serve': () => printLive('service serve shop', 'shop.echo', 'answers'),
  async request() {
    client.nc.subscribe('ask', {callback: (_, message) => respond(message.string(), message.reply)})
    return printEach((i) => `request ask ${i}`)
  },
  async 'service:request'() {
    await offer(
      client.nc,
      {name: 'store'},
      {get: (_, request) => respond(request.string(), request.reply)},
    )
    return printEach((i) => `service request store get ${i}`)
  },
  'stream:cat': () => print('stream cat FROM'),
  'stream:view': () => print('stream view FROM'),
  'stream:get': () => printEach((i) => `stream get FROM ${i + 1}`),
  'stream:grep': () => print('stream grep FROM ^'),
  'consumer:next': async () => print(`consumer next ${await consumer('next')} --count ${COUNT}`),
  async 'consumer:sub'() {
    const names = await consumer('sub')
    return printEach(() => `consumer sub ${names}`)
  },
  async 'dead-letters:show'() {
    await nats('dead-letters setup')
    await nats(`consumer next ${await consumer('failing')} --count ${COUNT} --term`)
    await expect.poll(() => nats.json('dead-letters ls')).toHaveLength(COUNT)
    return print('dead-letters show')
  },
  'kv:get': () => printEach((i) => `kv get B ${KEYS[i]}`),
  'kv:history': () => print('kv history B ">"'),
  'kv:export': () => print('kv export B'),
  'kv:ls': () => print('kv ls B --display-value'),
  async 'kv:watch'() {
    const running = nats.start('kv watch B --json')
    await running.waitFor('stdout', ALL)
    running.kill('SIGINT')
    return (await running.done).stdout
  },
}

async function stored(stream: string, subject: string) {
  const messages = []
  for (let seq = 0; messages.length < COUNT; seq++) {
    const {message} = await client.api(`STREAM.MSG.GET.${stream}`, {seq, next_by_subj: subject})
    messages.push({
      block: Buffer.from(message.hdrs ?? '', 'base64').toString('latin1'),
      data: Buffer.from(message.data ?? '', 'base64').toString('latin1'),
    })
    seq = message.seq
  }
  return messages
}
const expected = MESSAGES.map(({block = Buffer.alloc(0), data}) => ({
  block: block.toString('latin1'),
  data: data.toString('latin1'),
}))

test('every command that prints messages is tested here', () => {
  const shapes: {[id: string]: Output[]} = JSON.parse(
    readFileSync(join(ROOT, 'src', 'shapes.json'), 'utf8'),
  )
  const hasMessages = ({shape}: Output) =>
    shape instanceof Object && ('encoding' in shape || 'hdrs' in shape)

  const ids = Object.keys(shapes).filter((id) => shapes[id]!.some(hasMessages))
  expect(Object.keys(PRINTERS).sort()).toEqual(ids.sort())
})

test.each(Object.keys(PRINTERS))(
  'publish --ndjson sends what %s --json prints, byte for byte',
  async (id) => {
    const subject = `copy.${id.replace(':', '.')}`
    const records = await PRINTERS[id]!()
    const published = await nats(`publish ${subject} --ndjson --jetstream --quiet`, {
      stdin: records,
    })
    expect(published).toMatchObject({stdout: '', stderr: '', code: 0})
    expect(await stored('COPY', subject)).toEqual(expected)
  },
)

test('publish --ndjson accepts responses to STREAM.MSG.GET', async () => {
  const ask = (i: number) => `request '$JS.API.STREAM.MSG.GET.FROM' '{"seq":${i + 1}}' --raw`
  const responses: string[] = []
  for (let i = 0; i < COUNT; i++) responses.push((await nats(ask(i))).stdout)
  const published = await nats('publish copy.api --ndjson --jetstream --quiet', {
    stdin: responses.join(''),
  })
  expect(published).toMatchObject({stdout: '', stderr: '', code: 0})
  expect(await stored('COPY', 'copy.api')).toEqual(expected)
})

test.each([
  [
    'subscribe --stream FROM --last -T --headers-only --json',
    'record 1: it has no body: "data" is missing',
  ],
  ['kv ls B --json', 'record 1: it has no body: "value" is missing'],
  [
    `request '$JS.API.STREAM.MSG.GET.FROM' '{"seq":99}' --raw`,
    'record 1: it is an error response from the server: no message found',
  ],
])('publish --ndjson refuses records without a body: %s', async (command, problem) => {
  const records = (await nats(command)).stdout
  const {messages} = (await client.api('STREAM.INFO.COPY')).state
  for (const flags of ['', '--jetstream']) {
    await nats.fails(`publish copy.none --ndjson ${flags}`, 1, problem, {stdin: records})
  }
  expect((await client.api('STREAM.INFO.COPY')).state.messages).toBe(messages)
})
