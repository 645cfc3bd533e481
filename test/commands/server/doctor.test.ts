import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

test('a consumer with max_deliver and no stream for dead letters is only a note', async () => {
  const accounts =
    'APP {jetstream: enabled, users: [{user: app, password: p}]}, $SYS {users: [{user: sys, password: p}]}'
  const server = await startServer({
    config: `jetstream: enabled\nno_auth_user: app\naccounts {${accounts}}`,
  })
  await server.nats.each([
    'stream add A --subjects a --defaults',
    'consumer add A C --pull --max-deliver 5 --defaults',
  ])

  const doctor = 'server doctor --user sys --password p'

  const {stdout, code} = await server.nats(`${doctor} --skip cpu`)
  expect(stdout).toMatch(/^NOTE Consumers that give up.*→ nats dead-letters setup\n\nAll is well/s)
  expect(code).toBe(0)
  const notes = [{check: 'no-dead-letters', object: 'account APP'}]

  expect(await server.nats.json(`${doctor} --skip cpu`)).toMatchObject({
    status: 'ok',
    findings: [],
    notes,
  })
  expect((await server.nats(`${doctor} --check no-dead-letters`)).code).toBe(1)
})

test('full storage leads to the largest streams', async () => {
  const config = `jetstream {max_file_store: 1MB}\nno_auth_user: app\n${ACCOUNTS}`
  const {nats} = await startServer({config})
  await nats('stream add LARGE --subjects large --defaults')
  await nats('pub large --jetstream', {stdin: 'x'.repeat(1_000_000)})

  const {stdout} = await nats('server doctor --check storage --user sys --password p')
  expect(stdout).toContain('`nats stream report`')
  expect((await nats('stream report')).stdout).toContain('LARGE')
})
