import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const TAKES_JOBS = 'it takes each new job out of work queue'

describe.each(['2.9', '2.10', 'newest'] as const)('on server %s', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})
  const client = await connectTo(url)
  const count = async (stream: string) => (await client.api(`STREAM.INFO.${stream}`)).state.messages

  /** Creates a work queue with 3 jobs on `NAME.mail`, and 2 on `NAME.other`. */
  async function createQueue(name: string, filter: string) {
    await client.createStream(name, {subjects: [`${name}.*`], retention: 'workqueue'})
    await nats(`consumer add ${name} W --pull --filter '${name}.${filter}' --defaults`)
    await client.storeNumbers(`${name}.mail`, 3)
    await client.storeNumbers(`${name}.other`, 2)
  }

  test.each(['source', 'mirror'])('a %s leaves the jobs that a worker keeps', async (kind) => {
    await createQueue(`KEPT-${kind}`, '*')
    const line = `stream add A-${kind} --${kind} KEPT-${kind} --defaults`
    expect(await nats(line)).toMatchObject({code: 0, stderr: ''})
    await expect.poll(() => count(`A-${kind}`)).toBe(5)
    expect(await count(`KEPT-${kind}`)).toBe(5)
  })

  test.each(['source', 'mirror'])('a %s needs a yes for the other jobs', async (kind) => {
    await createQueue(`MIXED-${kind}`, 'mail')
    const line = `stream add B-${kind} --${kind} MIXED-${kind} --defaults`
    await nats.fails(line, 2, `from work queue MIXED-${kind}, at most 2`)
    expect(await count(`MIXED-${kind}`)).toBe(5)
  })
})

test('there is a warning for an empty work queue only if it has no consumer', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats('stream add JOBS --subjects jobs --retention work --defaults')
  await nats.fails('stream add FIRST --source JOBS --defaults --dry-run', 10, TAKES_JOBS)
  await nats('consumer add JOBS W --pull --defaults')
  expect((await nats('stream add FIRST --source JOBS --defaults --dry-run')).stderr).toBe('')

  const plan = (consumers: string) => ({
    stdin: `streams: [{name: NEW, retention: workqueue, consumers: [${consumers}]}, {name: COPY, mirror: NEW}]`,
  })
  await nats.fails('diff -f -', 10, TAKES_JOBS, plan(''))
  expect((await nats('diff -f -', plan('{name: W}'))).stderr).not.toContain(TAKES_JOBS)
})
