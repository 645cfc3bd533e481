import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

test.each([
  ['stream add NAME --subjects NAME --defaults --max-bytes 70MB', 'storage'],
  ['stream add NAME --subjects NAME --defaults --max-bytes 70MB --storage memory', 'memory'],
  ['kv add NAME --max-bucket-size 70MB', 'storage'],
  ['object add NAME --max-bucket-size 70MB', 'storage'],
])('%s can be repeated if it reserves most of the server', async (line, resource) => {
  const config = 'jetstream {max_file_store: 100MB, max_memory_store: 100MB}'
  const {nats} = await startServer({jetstream: true, config})
  const {created} = await nats.json(line)
  expect(await nats.json(line)).toMatchObject({created})

  const refusal = `insufficient ${resource} resources`
  await nats.fails(`${line} --description other`, 1, refusal)
  await nats.fails(line.replaceAll('NAME', 'SECOND'), 1, refusal)
})
