// A mirror answers the direct gets of its origin, and keeps the keys that were purged there.
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const config = `authorization {users: [
  {user: all, password: p}
  {user: direct, password: p, permissions: {publish: "$JS.API.DIRECT.GET.>"}}
]}
no_auth_user: all`
const {nats, url} = await startServer({jetstream: true, config})
const client = await connectTo(url)
await nats.each([
  'kv add CONFIG',
  'kv put CONFIG old.key secret',
  'kv put CONFIG theme dark',
  'kv add NEAR --mirror CONFIG',
])
await until(async () => (await client.api('STREAM.INFO.KV_NEAR')).state.messages === 2)
await nats("stream purge KV_CONFIG --subject '$KV.CONFIG.old.>' --force")

const isAnsweredByMirror = async () => {
  const {headers} = await client.nc.request('$JS.API.DIRECT.GET.KV_CONFIG.$KV.CONFIG.theme')
  return headers?.get('Nats-Stream') === 'KV_NEAR'
}
await until(isAnsweredByMirror)

const get = (key: string) => nats(`kv get CONFIG ${key} --raw --user direct --password p`)

test('a user who may only send direct gets does not get a purged value', async () => {
  for (let i = 0; i < 12; i++) {
    expect(await get('old.key')).toMatchObject({code: 3, stdout: ''})
    expect(await get('theme')).toMatchObject({code: 0, stdout: 'dark'})
  }
})

test('the exit code is 9 if only the mirror answers', async () => {
  await client.api('STREAM.DELETE.KV_CONFIG')
  expect(await get('old.key')).toMatchObject({
    code: 9,
    stdout: 'secret',
    stderr: expect.stringContaining('only a mirror of bucket CONFIG has answered'),
  })
})
