import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const MIB = 2 ** 20
const {nats} = await startServer({
  jetstream: true,
  config: `no_auth_user: app
    accounts {APP {jetstream {max_file: ${10 * MIB}, max_mem: ${4 * MIB}, max_streams: 5}, users: [{user: app}]}}`,
})
await nats('stream add OLD --subjects OLD --max-bytes 4MiB --defaults')

const stream = (name: string, size: number, storage = 'file') => ({
  name,
  subjects: [name],
  storage,
  max_bytes: size * MIB,
})
const small = (count: number) => Array.from({length: count}, (_, i) => stream(`S${i}`, 1))

test.each([
  ['fill the storage', [stream('A', 3), stream('B', 3), stream('C', 4, 'memory')], undefined],
  ['exceed the storage', [stream('A', 3), stream('B', 4)], /Stream B .*insufficient storage/],
  ['exceed the memory', [stream('A', 3, 'memory'), stream('B', 2, 'memory')], /Stream B .*memory/],
  ['use what an update frees', [stream('OLD', 1), stream('A', 9)], undefined],
  ['need what an update takes', [stream('OLD', 8), stream('A', 3)], /insufficient storage/],
  ['reach the number of streams', small(4), undefined],
  ['exceed the number of streams', small(5), /Stream S4 .*maximum number of streams/],
  ['share a subject', [stream('A', 1), {name: 'B', subjects: ['*']}], /stored by stream|overlap/],
])('diff adds up planned streams that %s', async (_, streams, refusal) => {
  const {code, stderr} = await nats('diff -f -', {stdin: JSON.stringify({streams})})
  expect({isAccepted: code === 10, stderr}).toEqual({
    isAccepted: !refusal,
    stderr: refusal ? expect.stringMatching(refusal) : '',
  })
})
