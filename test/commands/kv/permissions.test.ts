import {beforeAll, expect, test} from 'vitest'
import {type Permissions, passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const deny = (...subjects: string[]): Permissions => ({publish: {deny: subjects}})
const users: Record<string, Permissions> = {
  admin: {},
  noinfo: deny('$JS.API.STREAM.INFO.>'),
  noget: deny('$JS.API.STREAM.MSG.GET.>'),
  nodirect: deny('$JS.API.DIRECT.GET.>'),
  neither: deny('$JS.API.STREAM.MSG.GET.>', '$JS.API.DIRECT.GET.>'),
  nowrite: deny('$KV.>'),
  nocreate: deny('$JS.API.CONSUMER.CREATE.>'),
  noread: deny('$JS.API.CONSUMER.CREATE.>', '$JS.API.STREAM.MSG.GET.>', '$JS.API.DIRECT.GET.>'),
  nopurge: deny('$JS.API.STREAM.PURGE.>'),
  noinbox: {subscribe: {deny: ['_INBOX.>']}},
}
let port: number
const as = (user: string) => nats.on(() => `nats://${user}:p@127.0.0.1:${port}`)

beforeAll(async () => {
  const config = passwordAuth(
    Object.entries(users).map(([user, permissions]) => ({user, password: 'p', permissions})),
  )
  ;({port} = await startServer({jetstream: true, config}))
  await as('admin').each(['kv add B --history 5', 'kv put B k 1', 'kv put B k 2'])
})

test('a user who may not read the settings finds the keys of a mirror', async () => {
  await as('admin')('kv add NEAR --mirror B --history 5')
  await expect.poll(async () => (await as('admin')('kv get NEAR k --raw')).stdout).toBe('2')
  expect(await as('noinfo')('kv get NEAR k --raw')).toMatchObject({code: 0, stdout: '2'})
  expect((await as('noinfo')('kv get NEAR k --raw --revision 1')).stdout).toBe('1')
  await as('noinfo').fails('kv get NEAR other', 3, 'not found')
  await as('noinfo').fails('kv get B other', 3, 'not found')
})

test.each([
  ['noinfo', 'kv get B k --raw', '2'],
  ['noget', 'kv get B k --raw', '2'],
  ['noget', 'kv get B k --raw --revision 1', '1'],
  ['nodirect', 'kv get B k --raw', '2'],
  ['nocreate', 'kv get B k --raw', '2'],
  ['nopurge', 'kv get B k --raw', '2'],
  ['noget', 'kv ls B', 'k\n'],
  ['nowrite', 'kv ls B', 'k\n'],
  ['noget', 'kv export B --history', expect.stringContaining('"k"')],
])('%s can read: %s', async (user, line, stdout) => {
  expect(await as(user)(line)).toMatchObject({stdout, code: 0})
})

test.each([
  ['kv ls B', 'k\n'],
  ['kv get B > --json', expect.stringContaining('"k"')],
  ['kv export B', expect.stringContaining('"k"')],
  ['kv diff B B', ''],
])(
  'without the permission to read the configuration of the bucket, %s works with a warning',
  async (line, stdout) => {
    const stderr = expect.stringContaining('$JS.API.STREAM.INFO.KV_B')
    expect(await as('noinfo')(line)).toMatchObject({stdout, stderr, code: 0})
  },
)

test.each(['noinfo', 'noget'])('%s can watch', async (user) => {
  const watching = as(user).start('kv watch B')
  await watching.waitFor('stdout', /k: 2\n/)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)
})

test.each([
  ['neither', 'kv get B k', '$JS.API.STREAM.MSG.GET.KV_B'],
  ['nowrite', 'kv put B k v', '$KV.B.k'],
  ['nowrite', 'kv create B new v', '$KV.B.new'],
  ['nowrite', 'kv update B k v 2', '$KV.B.k'],
  ['nowrite', 'kv purge B k -f', '$KV.B.k'],
  ['nowrite', 'kv del B --pattern > -f', '$KV.B.k'],
  ['nowrite', 'kv purge B > -f', '$KV.B.k'],
  ['noread', 'kv purge B > -f', "nats stream purge KV_B --subject '$KV.B.>'"],
  ['noread', 'kv history B k', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noread', 'kv ls B', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noread', 'kv watch B', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noread', 'kv export B', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noread', 'kv get B >', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noread', 'kv diff B B', '$JS.API.CONSUMER.CREATE.KV_B'],
  ['noinbox', 'kv get B k', '_INBOX'],
  ['noinbox', 'kv ls B', '_INBOX'],
  ['noinbox', 'kv watch B', '_INBOX'],
])('the error for %s names the subject: %s', async (user, line, subject) => {
  await as(user).fails(line, 4, subject)
})

test('kv import without the permission to write reports that nothing is stored', async () => {
  const stdin = Array.from({length: 100}, (_, i) => `{"key":"k${i}","value":"v"}\n`).join('')
  const {stderr} = await as('nowrite').fails(
    'kv import B',
    4,
    'not permitted to publish to "$KV.B.k',
    {stdin},
  )
  expect(stderr).toContain('Stopped at line 1, with 0 entries stored')
})

test.each(['noinfo', 'noget', 'nodirect', 'neither', 'nopurge'])(
  '%s may list and delete keys, and so delete by a pattern',
  async (user) => {
    await as('admin').each([`kv add ${user}`, `kv put ${user} tmp.a 1`])
    await as(user).fails(`kv del ${user} --pattern tmp.> -f`, 0, 'Deleted 1 key')
  },
)
