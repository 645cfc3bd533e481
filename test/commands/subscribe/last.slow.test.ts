import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

describe.each(['2.9', '2.10', 'newest'] as const)('--last with server %s', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})
  const client = await connectTo(url)
  let count = 0

  /** A stream with the messages 0 to 5, without those at some sequences. */
  async function createStream(config: object, deleted: number[]): Promise<string> {
    const name = `S${++count}`
    await client.createStream(name, {allow_direct: true, ...config})
    await client.storeNumbers(`s${count}.a`, 6)
    for (const seq of deleted) await client.api(`STREAM.MSG.DELETE.${name}`, {seq})
    return name
  }

  describe.each([{storage: 'file'}, {storage: 'memory'}, {retention: 'workqueue'}])(
    '%j',
    (config) => {
      test.each<[deleted: number[], shown: string]>([
        [[], '5\n'],
        [[1, 3], '5\n'],
        [[6], '4\n'],
        [[2, 4, 5, 6], '2\n'],
        [[1, 2, 3, 4, 5, 6], ''],
      ])('shows the newest message that is left after deleting %j', async (deleted, stdout) => {
        const name = await createStream(config, deleted)
        const variants = [
          '',
          `s${count}.a`,
          `s${count}.>`,
          ...(version === 'newest' ? ['--direct'] : []),
        ]
        for (const variant of variants) {
          const result = await nats(`sub --stream ${name} --last -T --raw ${variant}`.trim())
          expect({variant, ...result}).toMatchObject({variant, stdout, code: 0})
        }
      })
    },
  )

  test('begins with that message when it follows the stream', async () => {
    const name = await createStream({}, [6])
    expect(await nats(`sub --stream ${name} --last --count 1 --raw`)).toMatchObject({
      stdout: '4\n',
      code: 0,
    })
  })
})
