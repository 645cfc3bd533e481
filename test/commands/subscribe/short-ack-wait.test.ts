import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('a request without acknowledgements expires before a short ack wait', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  await client.createStream('JOBS')
  await client.storeNumbers('jobs.new', 5)
  await nats('consumer add JOBS WORKER --pull --wait 40ms --defaults')
  const requests = await client.listen('$JS.API.CONSUMER.MSG.NEXT.>')

  await nats('sub --stream JOBS --durable WORKER --terminate-at-end --no-ack')
  const [first] = await requests.until(1)
  expect(first!.json()).toMatchObject({expires: 10e6})
})
