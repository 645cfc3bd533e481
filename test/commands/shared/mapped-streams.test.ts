// An account can map the API subjects of one stream name to another stream.
import {describe, expect, test} from 'vitest'
import {connectTo, numbers} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const STREAM = ['STREAM.INFO.NAME', 'STREAM.MSG.GET.NAME']
const CONSUMER = ['CREATE', 'INFO', 'DELETE', 'MSG.NEXT'].map((verb) => `CONSUMER.${verb}.NAME.>`)

const mapTo = (subject: string) =>
  `"$JS.API.${subject.replace('NAME', 'sales')}": "$JS.API.${subject.replace('NAME', 'north')}"`

describe.each([
  ['all subjects', [...STREAM, ...CONSUMER]],
  ['those of the stream', STREAM],
  ['those of the stream, and the creation of consumers', [...STREAM, CONSUMER[0]!]],
])('with a mapping of %s', async (_, subjects) => {
  const {nats, url} = await startServer({
    jetstream: true,
    config: `no_auth_user: shop, accounts { SHOP {
      jetstream: enabled, users: [{user: shop, password: p}]
      mappings { ${subjects.map(mapTo).join('\n')} }
    } }`,
  })
  const client = await connectTo(url)
  await client.createStream('north')
  await client.storeNumbers('north.tea', 3)
  const listConsumers = async () => (await client.api('CONSUMER.NAMES.north')).consumers

  test.each([
    ['stream cat sales --raw', numbers(3)],
    ['stream cat sales --subject north.tea --last 2 --raw', numbers(2, 1)],
    ['sub --stream sales --all --terminate-at-end --raw', numbers(3)],
  ])('%s leaves no consumer behind', async (line, stdout) => {
    expect(await nats(line)).toMatchObject({stdout, code: 0})
    expect(await listConsumers()).toEqual([])
  })

  test('consumer add creates the consumer on the real stream', async () => {
    const info = await nats.json('consumer add sales till --pull --defaults')
    expect(info).toMatchObject({stream_name: 'north', num_pending: 3})
    await client.api('CONSUMER.DELETE.north.till')
  })

  if (subjects.length > 3) {
    test('bench js consume reads it', async () => {
      expect(await nats('bench js consume --stream sales --msgs 3')).toMatchObject({code: 0})
      expect(await listConsumers()).toEqual([])
    })
  }

  test('a stream that does not exist is still not found', async () => {
    await nats.fails('consumer add south till --pull --defaults', 3, 'stream not found')
  })
})

test('a mapped bucket is refused instead of being listed as empty', async () => {
  const toBucket = (subject: string) => mapTo(subject).replace(/sales|north/g, 'KV_$&')
  const {nats} = await startServer({
    jetstream: true,
    config: `no_auth_user: shop, accounts { SHOP {
      jetstream: enabled, users: [{user: shop, password: p}]
      mappings { ${[...STREAM, ...CONSUMER].map(toBucket).join('\n')} }
    } }`,
  })
  await nats.each(['kv add north', 'kv put north theme dark'])
  await nats.fails('kv ls sales', 1, '(10056)')
})
