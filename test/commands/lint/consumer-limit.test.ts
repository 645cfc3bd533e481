// Since 2.15, a stream without a limit of its own refuses consumers beyond 1,000.
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

test.each([
  ['newest', true],
  ['2.10', false],
] as const)('on server %s, 1,000 consumers are reported: %s', async (version, hasLimit) => {
  const server = await startServer({jetstream: true, config: ACCOUNTS, version})
  const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
  const nats = server.nats.on(() => urlOf('app'))
  const {api, createStream} = await connectTo(urlOf('app'))
  await createStream('MANY', {storage: 'memory'})
  const add = (name: string) =>
    api(`CONSUMER.CREATE.MANY.${name}`, {stream_name: 'MANY', config: {durable_name: name}})
  const expectWarning = async (isExpected: boolean) => {
    for (const line of ['lint --check full', `server doctor --check full -s ${urlOf('sys')}`]) {
      const {stdout} = await nats(line)
      expect(stdout).toContain(isExpected ? 'has 1,000 consumers' : 'All is well')
    }
  }

  await Promise.all(Array.from({length: 999}, (_, i) => add(`C${i}`)))
  await expectWarning(false)
  await add('LAST')
  await expectWarning(hasLimit)
  if (!hasLimit) return

  const [raise] = /nats stream edit .*/.exec((await nats('lint --check full')).stdout)!
  await nats.shell(`${raise} --force`)
  await expectWarning(false)
  expect(await nats('consumer add MANY MORE --pull --defaults')).toMatchObject({code: 0})
})
