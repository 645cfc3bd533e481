import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {readBenchmark} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

/** A reply subject has the ID of the batch before its flow. The ID ends with the batch's number. */
const BATCH_ID = /^H?PUB stalled \S+\.(\S+)\.\d+\.fail\./
const MESSAGES_BEFORE_STALL = 20

test('js pub fast gives up a stalled batch, and sends its messages in the next', async () => {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await client.createStream('STALLED', {subjects: ['stalled'], allow_batched: true})

  // Drops the later messages of one batch. The other client keeps the run from being idle.
  const counts = new Map<string, number>()
  const {url} = await startProxy(server, (socket, upstream) => {
    upstream.pipe(socket)
    splitOperations(socket, (line, bytes) => {
      const id = BATCH_ID.exec(line)?.[1]
      if (id) counts.set(id, (counts.get(id) ?? 0) + 1)
      const isStalled =
        id && id === [...counts.keys()][0] && counts.get(id)! > MESSAGES_BEFORE_STALL
      if (!isStalled) upstream.write(bytes)
    })
  })

  const running = server.nats.start(
    `bench js pub fast stalled --stream STALLED --clients 2 --batch 5 --rate 100 --duration 1h --idle-timeout 4s --json --server ${url}`,
  )
  await expect.poll(() => counts.size).toBe(3)
  running.kill('SIGTERM')

  const {stdout, stderr} = await running.done
  const {run} = readBenchmark(stdout, stderr)
  expect(run.errors).toBe(0)
  expect(run.retries).toBeGreaterThan(0)
})
