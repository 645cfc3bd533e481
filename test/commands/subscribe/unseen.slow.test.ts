import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {readHint} from '#support/run/hints.ts'
import {startServer} from '#support/servers/server.ts'

const allow = ['$JS.API.CONSUMER.MSG.NEXT.>', '$JS.ACK.>']
const config = passwordAuth([
  {user: 'admin', password: 'p', permissions: {}},
  {user: 'puller', password: 'p', permissions: {publish: {allow}}},
])

describe.each(['newest', '2.10', '2.9'] as const)(
  'a user who may only pull, on %s',
  async (version) => {
    const server = await startServer({config, jetstream: true, version})
    const as = (user: string) => server.nats.on(() => server.url.replace('://', `://${user}:p@`))
    const nats = as('puller')
    await as('admin').each([
      'stream add ORDERS --subjects orders --defaults',
      'consumer add ORDERS PACKER --pull --defaults',
    ])

    test('waits for the messages of a consumer that exists', async () => {
      const hint = await readHint(nats, 'consumer next ORDERS PACKER --timeout 1s', 6)
      expect(hint).toBe('raise --timeout to wait longer')

      const running = nats.start('sub --stream ORDERS --durable PACKER --count 1 --raw'.split(' '))
      await as('admin')('pub -J orders tea')
      expect(await running.done).toMatchObject({code: 0, stdout: 'tea\n'})
    })

    test('does not report a missing consumer as existing', async () => {
      const running = nats.start('sub --stream ORDERS --durable AUDIT --all'.split(' '))
      await running.waitFor('stderr', /does not exist/)
      if (version !== 'newest') running.kill('SIGINT')
      const {code, stderr} = await running.done
      if (version === 'newest') expect(code).toBe(3)
      expect(stderr).not.toMatch(/existing|consumer exists/)
      expect(stderr).toContain('Not permitted to look up the consumer: --all is ignored')
    })

    test.each(['consumer sub ORDERS AUDIT', 'bench js consume --stream ORDERS --consumer AUDIT'])(
      'is refused by %s, which does not wait',
      async (line) => {
        await nats.fails(line, 4, 'not permitted')
      },
    )

    test('learns from consumer next that the consumer may be missing', async () => {
      const hint = await readHint(nats, 'consumer next ORDERS AUDIT --timeout 1s', 6)
      expect(hint).toMatch(/^the consumer may not exist/)
    })
  },
)
