import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {DECODED, REFUSED} from '../../benchmarks/large-bodies.mjs'
import {temporaryFolder} from '../support/lifetime.ts'
import {connectTo} from '../support/servers/client.ts'
import {startServer} from '../support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('LARGE')

const schema = join(temporaryFolder(), 'text.avsc')
writeFileSync(schema, '"string"')

/** 1.5 GB of memory, and a minute of processor time. */
const LIMITS = 'ulimit -c 0 && ulimit -d 1500000 && ulimit -t 60'

/** Stores a body and a further message, and returns the end of what `subscribe` prints for them. */
async function subscribe({type, encoding, data}: {type?: string; encoding?: string; data: Buffer}) {
  const headers = Object.entries({'Content-Type': type, 'Content-Encoding': encoding})
  const given = headers.filter((header): header is [string, string] => header[1] !== undefined)
  await nats('stream purge LARGE --force')
  await client.publish(
    {subject: 'large.first', data, headers: given},
    {subject: 'large.next', data: 'the next one'},
  )

  const avro = type === 'application/avro' ? `--schema 'large.first=${schema}'` : ''
  const command = `nats subscribe --stream LARGE --all --count 2 --decode auto ${avro}`
  const {stdout, stderr} = await nats.shell(`${LIMITS} && ${command} | tail -c 200`)
  expect(stdout, stderr).toContain('the next one')
  return stderr
}

test.each(Object.entries(REFUSED))('%s: is refused', async (_, {error, create}) => {
  expect(await subscribe(create())).toMatch(new RegExp(`is printed as it is: .*${error}`))
})

test.each([
  'JSON, wide and deep',
  'JSON, one text',
  'JSON, numbers as keys',
  'MessagePack, numbers as keys',
  'Avro, records',
] as const)('%s: is decoded', async (name) => {
  expect(await subscribe(DECODED[name]())).not.toContain('is printed as it is')
})
