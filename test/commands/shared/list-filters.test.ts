// Filters are exact: each has a stream or consumer just inside and just outside of its limit.

import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
for (const name of ['NONE', 'ONE', 'THREE']) await client.createStream(name)
await client.storeNumbers('one.a', 1)
await client.store(['a.c', 'abc', 'A.C'].map((body) => ({subject: 'three.a', body})))
await nats.each([
  'consumer add ONE ONLY --pull --defaults',
  'consumer add THREE PULL --pull --wait 1h --defaults',
  'consumer add THREE PUSH --target pushed --defaults',
  'consumer next THREE PULL --no-ack',
])

test.each([
  ['stream find --names --empty', 'NONE'],
  ['stream find --names --consumers 0', 'NONE'],
  ['stream find --names --consumers 1', 'NONE ONE'],
  ['stream find --names --subject one.a', 'ONE'],
  ['consumer find THREE --pull', 'PULL'],
  ['consumer find THREE --push', 'PUSH'],
  ['consumer find THREE --pending 3', 'PULL'],
  ['consumer find THREE --pending 2 --invert', 'PUSH'],
  ['consumer find THREE --ack-pending 1', ''],
  ['consumer find THREE --ack-pending 2', 'PULL'],
  ['stream grep THREE a.c --raw', 'a.c abc'],
  ['stream grep THREE a.c --raw --fixed-strings', 'a.c'],
  ['stream grep THREE a.c --raw --fixed-strings --ignore-case', 'a.c A.C'],
])('%s finds "%s"', async (line, found) => {
  const {stdout, code} = await nats(line)
  expect([stdout.trim().replaceAll('\n', ' '), code]).toEqual([found, 0])
})
