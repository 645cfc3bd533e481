import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startSystem} from '#support/servers/system.ts'
import {LINES} from './lines.ts'
import {EVACUATIONS} from './obstacles.ts'
import {findWrongPreview, runPreview} from './preview.ts'
import {checkConservation} from './run.ts'

test('in a cluster, no command deletes a message without saying so', async () => {
  const lines = LINES.filter(({command}) => command.id === 'stream:cluster:peer-remove')
  const runs = await checkConservation({
    isCluster: true,
    lines,
    sample: 2,
    more: EVACUATIONS,
    pairs: [['a work queue with waiting jobs', /^nats consumer edit .*--filter/]],
  })

  expect(runs.filter(({lost}) => lost > 0).map(({line}) => line)).toContain(lines[0])
  expect(
    runs.filter(({line}) => line.text.includes(' evacuate ')).map(({result}) => result.code),
  ).toContain(0)
})

// The streams of a removed server do not respond, so they cannot be compared.
test('the only copy of a stream is not removed with its replica or server without a warning', async () => {
  const system = await startSystem()
  const client = await connectTo(system.appUrl)
  await client.createStream('SINGLE')
  await client.createStream('TRIPLE', {num_replicas: 3})
  await client.storeNumbers('single.a', 100)
  const {leader} = (await client.api('STREAM.INFO.SINGLE')).cluster

  const refusal = `${leader} has the only copy of Stream SINGLE, with 100 messages`
  await system.app.fails(`stream cluster peer-remove SINGLE ${leader}`, 1, refusal)
  await system.app.fails(`stream cluster peer-remove SINGLE ${leader} --yes`, 1, refusal)
  await system.app.fails(
    `stream cluster peer-remove SINGLE ${leader} --dry-run`,
    10,
    'deletes 100 messages',
  )
  expect((await client.api('STREAM.INFO.SINGLE')).state.messages).toBe(100)

  const removal = `server cluster peer-remove ${leader} --force`
  const preview = await runPreview((flags) => system.nats(`${removal} ${flags}`))
  const removed = await system.nats(removal)
  expect(findWrongPreview(preview, removed, 100)).toBeUndefined()

  const {stderr, code} = removed
  expect(stderr).toContain(
    `WARNING: Stream SINGLE of account APP: its only copy is on ${leader}, with 100 messages`,
  )
  expect(stderr).not.toContain('TRIPLE')
  expect(code).toBe(0)
})
