import {test} from 'vitest'
import {startServer} from '#support/servers/server.ts'
import {ADD, expectReplaced} from './foreign-schedules.ts'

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
