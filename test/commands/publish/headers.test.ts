import {beforeAll, describe, expect, test} from 'vitest'
import {type Client, connectTo} from '#support/servers/client.ts'
import {headerBlock, publishRaw} from '#support/servers/raw.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const copy = await startServer({jetstream: true})
const {nats} = server
let [from, to]: Client[] = []

/** Header blocks that other clients can send, as `latin1`: one character for each byte. */
const BLOCKS = [
  'A: 1\r\nb: 2\r\nA: 3\r\n',
  'Name: caf\xe9\r\nPlain: x\r\nName: \xff\xfe\r\n',
  'Gr\xf6\xdfe: 1\r\n',
  'Gr\xc3\xb6\xc3\x9fe: gro\xc3\x9f\r\n',
  'two words: x\r\n: no name\r\n',
  'Lines: a\nb\r\n',
].map(headerBlock)

beforeAll(async () => {
  from = await connectTo(server.url)
  to = await connectTo(copy.url)
  await from.createStream('FROM', {subjects: ['from.>']})
  await to.createStream('TO', {subjects: ['from.>']})
})

const publishBlocks = (subject: string, reply: string) =>
  publishRaw(
    server.port,
    BLOCKS.map((block) => ({subject, reply, block, data: Buffer.from('body')})),
  )

async function storedBlocks(client: Client, stream: string, first: number): Promise<string[]> {
  const blocks = []
  for (let seq = first; seq < first + BLOCKS.length; seq++) {
    blocks.push((await client.api(`STREAM.MSG.GET.${stream}`, {seq})).message.hdrs)
  }
  return blocks.map((hdrs) => Buffer.from(hdrs, 'base64').toString('latin1'))
}

const expected = BLOCKS.map((block) => block.toString('latin1'))
/** The same header blocks after a conversion to JSON, which groups the values of a name. */
const replayed = expected.map((block) =>
  block.replace('A: 1\r\nb: 2\r\nA: 3', 'A: 1\r\nA: 3\r\nb: 2'),
)

describe('headers that are not text', () => {
  test('survive stream cat --json | pub --ndjson', async () => {
    await publishBlocks('from.stream', '')
    expect(await storedBlocks(from!, 'FROM', 1)).toEqual(expected)
    const {stderr, code} = await nats.shell(
      `nats stream cat FROM --json | nats -s ${copy.url} pub -J --ndjson -q`,
    )
    expect([stderr, code]).toEqual(['', 0])
    expect(await storedBlocks(to!, 'TO', 1)).toEqual(replayed)
  })

  test('survive sub --json | pub --ndjson -H, which adds a header', async () => {
    const pipe = nats.startShell(
      `nats sub from.live --json --count ${BLOCKS.length} | nats -s ${copy.url} pub --ndjson -q -H Added:1`,
    )
    const subscribed = async () =>
      (await (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()).includes('"from.live"')
    while (!(await subscribed())) await new Promise((resolve) => setTimeout(resolve, 20))
    const {last_seq: last} = (await to!.api('STREAM.INFO.TO')).state
    await publishBlocks('from.live', '')
    expect((await pipe.done).code).toBe(0)
    expect(await storedBlocks(to!, 'TO', last + 1)).toEqual(
      replayed.map((block) => block.replace(/\r\n$/, 'Added: 1\r\n\r\n')),
    )
  })

  test('are echoed by reply unchanged', async () => {
    const {last_seq: last} = (await from!.api('STREAM.INFO.FROM')).state
    const running = nats.start(`reply echo --echo --count ${BLOCKS.length}`)
    await running.waitFor('stderr', /Listening/)
    await publishBlocks('echo', 'from.echoed')
    expect((await running.done).code).toBe(0)

    const counted = expected.map((block, i) =>
      block.replace('NATS/1.0\r\n', `NATS/1.0\r\nNATS-Reply-Counter: ${i}\r\n`),
    )
    expect(await storedBlocks(from!, 'FROM', last + 1)).toEqual(counted)
  })
})
