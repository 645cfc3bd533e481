import {expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {startServer} from '#support/servers/server.ts'

const config = passwordAuth([
  {user: 'admin', password: 'p', permissions: {}},
  {user: 'blind', password: 'p', permissions: {publish: {deny: ['$JS.API.>']}}},
])
const server = await startServer({config, jetstream: true})
const as = (user: string) => server.nats.on(() => server.url.replace('://', `://${user}:p@`))
await as('admin').each([
  'stream add S --subjects s --defaults',
  'consumer add S C --pull --defaults',
  'kv add K',
  'kv put K key value',
  'object add O',
])

const UNSEEN = {code: 10, stdout: expect.stringMatching(/^Would try to .*, if it exists\n$/)}

test.each([
  'stream rm S',
  'consumer rm S C',
  'consumer rm S C --force',
  'kv del K',
  'kv del K key',
  'kv purge K key',
  'object del O',
])('the dry run of %s promises only what it has seen', async (line) => {
  const seen = {code: 10, stdout: expect.stringMatching(/^Would (delete|purge) /)}
  expect(await as('admin')(`${line} --dry-run`)).toMatchObject(seen)
  expect(await as('blind')(`${line} --dry-run`)).toMatchObject(UNSEEN)
})

test.each(['kv del NONE --minimal-requests', 'object del NONE --minimal-requests'])(
  'the dry run of %s does not promise to delete what is missing',
  async (line) => {
    expect(await as('admin')(`${line} --dry-run`)).toMatchObject(UNSEEN)
  },
)
