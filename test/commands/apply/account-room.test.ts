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
  [
    'exceed the storage',
    [stream('A', 3), stream('B', 4)],
    /stream B: .*3.0 MiB of 10 MiB are free/,
  ],
  [
    'exceed the memory',
    [stream('A', 3, 'memory'), stream('B', 2, 'memory')],
    /stream B: .*insufficient memory/,
  ],
  ['use what an update frees', [stream('OLD', 1), stream('A', 9)], undefined],
  ['need what an update takes', [stream('OLD', 8), stream('A', 3)], /insufficient storage/],
  ['reach the number of streams', small(4), undefined],
  ['exceed the number of streams', small(5), /stream S4: .*maximum number of streams/],
])('a dry run adds up planned streams that %s', async (_, streams, refusal) => {
  const {code, stdout} = await nats('apply --dry-run -f -', {stdin: JSON.stringify({streams})})
  const refusals = stdout.split('\n').filter((line) => line.includes('not possible'))
  expect({code, refusals}).toEqual(
    refusal ? {code: 9, refusals: [expect.stringMatching(refusal)]} : {code: 10, refusals: []},
  )
})
