import {expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {startLeafNode, startServer} from '#support/servers/server.ts'

const ADD = "stream add JOBS --subjects 'jobs.>' --allow-schedules --defaults"

async function expectReplaced(owner: Nats, publisher: Nats) {
  const schedule = (body: string) =>
    `pub jobs.a ${body} --schedule-after 1h --schedule-dest jobs.due`
  await expect.poll(async () => (await publisher(schedule('first'))).code).toBe(0)
  await publisher.fails(schedule('second'), 0, 'they were not read')
  expect((await owner('stream cat JOBS --raw')).stdout).toBe('second\n')
}

test('a schedule is replaced from a leaf node in another domain', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await hub.nats(ADD)
  await expectReplaced(hub.nats, leaf.nats)
})

test('a schedule is replaced from an account that imports its subject', async () => {
  const config = `accounts {
    A {jetstream: enabled, users: [{user: a, password: p}], exports: [{service: "jobs.>"}]}
    B {users: [{user: b, password: p}], imports: [{service: {account: A, subject: "jobs.>"}}]}
  }`
  const {nats, url} = await startServer({jetstream: true, config})
  const as = (user: string) => nats.on(() => url.replace('://', `://${user}:p@`))
  await as('a')(ADD)
  await expectReplaced(as('a'), as('b'))
})
