import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const client = await connectTo(url)
client.nc.subscribe('part.*', {callback: (_, request) => void request.respond('first')})

test.each(['--wait-for-empty', '--replies 2'])(
  '--timeout ends %s, except with NATS_COMPAT=go',
  async (flag) => {
    const flags = `${flag} --raw --reply-timeout 1m --timeout 3s`
    const requests = await client.listen('part.go')
    const compatible = nats.start(`request part.go x ${flags}`, {env: {NATS_COMPAT: 'go'}})
    const [request] = await requests.until(1)

    // This one starts later, so the same timeout of the first has passed when it ends.
    await nats.fails(`request part.own x ${flags}`, 9, 'raise --timeout')
    request!.respond('second')
    request!.respond('')
    const {stdout, stderr, code} = await compatible.done
    expect(stdout).toMatch(/^first\n+second\n/)
    expect({stderr, code}).toEqual({stderr: '', code: 0})
  },
)

test('silence after a reply names --reply-timeout', async () => {
  const line = 'request part.own x --wait-for-empty --reply-timeout 10ms'
  await nats.fails(line, 9, 'raise --reply-timeout')
  await nats.fails(line, 0, '10ms of the last reply', {env: {NATS_COMPAT: 'go'}})
})
