import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startServer} from '#support/servers/server.ts'

test('a list with a timeout of 10 seconds outlasts 8 seconds without a leader', async () => {
  const server = await startServer({jetstream: true, config: 'cluster {name: C}'})
  await server.nats.each(['stream add S --subjects s --defaults', 'pub s x --jetstream'])

  let outageEnd = 0
  const {url} = await startProxy(server, (client, upstream) => {
    upstream.pipe(client)
    splitOperations(client, (line, bytes) => {
      if (bytes.includes('subjects_filter')) outageEnd ||= Date.now() + 8000
      if (!line.includes('STREAM.INFO') || Date.now() > outageEnd) upstream.write(bytes)
    })
  })
  const result = await server.nats(`stream subjects S --names --timeout 10s --server ${url}`)
  expect(result).toMatchObject({stdout: 's\n', code: 0})
})
