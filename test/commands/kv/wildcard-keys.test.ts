// Servers store a message on a subject such as `a.*`, if a library does not check its keys.
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

const DELETED = {'KV-Operation': 'DEL'}
const countBySubject = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`, {subjects_filter: '>'})).state.subjects

test.each(['user.*', 'user.>', '>'])('compact keeps the keys that match %s', async (key) => {
  const name = `COMPACT_${Buffer.from(key).toString('hex')}`
  await nats.each([
    `kv add ${name} --history 5`,
    `kv put ${name} user.ann 1`,
    `kv put ${name} user.bob 1`,
    `kv del ${name} user.bob --force`,
  ])
  await client.store([{subject: `$KV.${name}.${key}`, headers: DELETED}])

  const line = `kv compact ${name} --older-than 0s`
  const preview = JSON.parse((await nats(`${line} --dry-run --json`)).stdout)
  expect(preview).toMatchObject({keys: 1, purged: 2})
  expect(await nats.json(`${line} --force`)).toMatchObject({keys: 1, purged: 2})
  expect(await countBySubject(`KV_${name}`)).toEqual({
    [`$KV.${name}.user.ann`]: 1,
    [`$KV.${name}.${key}`]: 1,
  })
})

test('a mirror with such keys can be detached, and keeps all keys', async () => {
  await nats.each(['kv add ORIGIN --history 5', 'kv put ORIGIN user.ann 1'])
  await client.store([
    {subject: '$KV.ORIGIN.user.*', body: '2'},
    {subject: '$KV.ORIGIN.user.*', body: '3'},
    {subject: '$KV.ORIGIN.user.>', headers: {'KV-Operation': 'PURGE'}},
    {subject: '$KV.ORIGIN.user.bob', body: '4'},
  ])
  await nats.each(['kv add COPY --mirror ORIGIN --history 5', 'kv edit COPY --no-mirror --force'])
  expect(await countBySubject('KV_COPY')).toEqual({
    '$KV.COPY.user.ann': 1,
    '$KV.COPY.user.*': 2,
    '$KV.COPY.user.>': 1,
    '$KV.COPY.user.bob': 1,
  })
})

test('chunks on such a subject are not pruned with those of the objects', async () => {
  await nats('object add FILES')
  await nats('object put FILES --name report', {stdin: 'content'})
  await client.store([
    {subject: '$O.FILES.C.*', body: 'x'},
    {subject: '$O.FILES.C.left', body: 'x'},
  ])
  await nats.each(['object del FILES --orphans --older-than 0s --force'])
  expect((await nats('object cat FILES report')).stdout).toBe('content')
  expect(Object.keys(await countBySubject('OBJ_FILES'))).not.toContain('$O.FILES.C.left')
})
