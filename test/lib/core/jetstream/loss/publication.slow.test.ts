import {beforeAll, describe, expect, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {estimatePublication, type Publication} from '#core/jetstream/loss/publication.ts'
import {readRoutes} from '#core/jetstream/loss/routes.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', (version) => {
  let client: Client
  let api: JetStreamApi

  beforeAll(async () => {
    const {url} = await startServer({jetstream: true, version})
    client = await connectTo(url)
    const connection = await openConnection(resolveSettings({server: url}, {}, undefined, '0'), {
      reporter: SILENT,
      lost() {},
    })
    atEnd(() => closeConnection(connection))
    api = new JetStreamApi(connection, {timeout: 10_000})
  })

  const estimate = async (...publications: Publication[]) =>
    estimatePublication(await readRoutes(api), publications)
  const readState = async (stream: string) =>
    (await client.api(`STREAM.INFO.${stream}`, {deleted_details: true})).state

  async function readSequences(stream: string): Promise<number[]> {
    const {first_seq, last_seq, messages, deleted = []} = await readState(stream)
    const all = Array.from(
      {length: messages > 0 ? last_seq - first_seq + 1 : 0},
      (_, i) => first_seq + i,
    )
    return all.filter((sequence) => !deleted.includes(sequence))
  }

  test('streams with generated limits delete what was estimated, and keep the new messages unless it says so', async () => {
    const {below} = generator(7)
    const maybe = (limit: number) => (below(2) === 0 ? limit : -1)
    // After the last stream is deleted, the server removes the folder of the account, even if a new
    // stream is using it.
    await client.createStream('PLACEHOLDER', {storage: 'file'})
    for (let round = 0; round < 150; round++) {
      const config = {
        storage: ['file', 'memory'][below(2)],
        discard: ['old', 'old', 'new'][below(3)],
        max_msgs: maybe(2 + below(12)),
        max_bytes: maybe(200 + below(600)),
        max_msgs_per_subject: maybe(1 + below(4)),
      }

      const generate = (count: number) =>
        Array.from({length: count}, () => ({subject: `s.${below(4)}`, body: 'x'.repeat(below(60))}))
      await client.createStream('S', config)
      await client.store(generate(below(14)))

      const before = await readSequences('S')
      const {last_seq: last} = await readState('S')

      const added = generate(1 + below(6))
      const isPattern = below(4) === 0
      const [effect] = await estimate(
        ...added.map(({subject, body}) => ({
          subject: isPattern ? 's.*' : subject,
          messages: 1,
          size: body.length,
        })),
      )
      await client.store(added)

      const after = await readSequences('S')
      await client.api('STREAM.DELETE.S')

      const {loss, dropsNew, refusesAt} = effect!
      const lost = before.filter((sequence) => !after.includes(sequence)).length
      const about = JSON.stringify({round, config, before, after, loss})

      if (loss.estimated) expect(lost, about).toBeLessThanOrEqual(Number(loss.messages))
      else expect(lost, about).toBe(loss.messages)

      if (isPattern || dropsNew || refusesAt) continue
      expect(
        after.filter((sequence) => sequence > last),
        about,
      ).toHaveLength(added.length)
    }
  })

  test('an endless publication deletes all messages that a limit reaches', async () => {
    await client.createStream('RING', {max_bytes: 1e6})
    await client.createStream('KEYS', {max_msgs_per_subject: 1, max_bytes: 1e6})
    await client.createStream('OPEN')
    await client.store(
      ['ring.a', 'ring.b', 'keys.a', 'keys.b', 'open.a'].map((subject) => ({subject})),
    )

    const effects = await estimate(
      ...['ring.>', 'keys.a', 'open.*'].map((subject) => ({subject, messages: Infinity, size: 0})),
    )
    expect(effects.map(({loss}) => loss.messages)).toEqual([2, 1, 0])
  })

  test('mirrors, sources and republishing are followed', async () => {
    await client.createStream('FIRST', {republish: {src: 'first.>', dest: 'again.>'}})
    await client.createStream('AGAIN', {max_msgs: 2})
    await client.createStream('MIRROR', {subjects: [], mirror: {name: 'FIRST'}, max_msgs: 3})
    await client.createStream('SOURCE', {
      subjects: [],
      sources: [{name: 'MIRROR'}],
      max_msgs_per_subject: 4,
    })
    await client.createStream('OTHER', {
      subjects: [],
      sources: [{name: 'FIRST', filter_subject: 'first.other'}],
    })
    await client.storeNumbers('first.x', 3)
    await until(async () => (await readState('SOURCE')).messages === 3)

    const effects = await estimate({subject: 'first.x', messages: 2, size: 1})
    const losses = Object.fromEntries(
      effects.map(({stream, loss}) => [stream.config.name, loss.messages]),
    )
    expect(losses).toEqual({FIRST: 0, AGAIN: 2, MIRROR: 2, SOURCE: 1})
  })
})
