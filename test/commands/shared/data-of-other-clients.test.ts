// What other clients and protocols have stored is recognized.
import {createHash} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

test('a replay drops the header with which servers mark MQTT messages', async () => {
  await client.createStream('HOME')
  await client.store([{subject: 'home.a', headers: {'Nmqtt-Pub': '1', Room: 'hall'}}])
  const inbox = await client.listen('home.a')
  await nats('publish --ndjson', {stdin: (await nats('stream cat HOME --json')).stdout})
  const [message] = await inbox.until(1)
  expect(message!.headers!.keys()).toEqual(['Room'])
})

test.each([
  ['STANDARD', '图片.png', Buffer.from('图片.png').toString('base64')],
  ['UNPADDED', 'a', 'YQ'],
  ['UNDERSCORES', 'a.b', btoa('a_b')],
  ['LATIN', 'ä', btoa('ä')],
])('object put replaces an object whose name is encoded as %s', async (bucket, name, token) => {
  await nats.json(`object add ${bucket}`)
  const subject = `$O.${bucket}.M.${token}`
  const digest = `SHA-256=${createHash('sha256').update('old').digest('base64url')}`
  await client.store([
    {subject: `$O.${bucket}.C.first`, body: 'old'},
    {subject, body: JSON.stringify({name, bucket, nuid: 'first', size: 3, chunks: 1, digest})},
  ])

  expect((await nats(`object put ${bucket} --name ${name} --force`, {stdin: 'newer'})).code).toBe(0)
  const {message} = await client.api(`STREAM.MSG.GET.OBJ_${bucket}`, {last_by_subj: subject})
  expect(JSON.parse(atob(message.data)).size).toBe(5)
  expect((await client.api(`STREAM.INFO.OBJ_${bucket}`)).state.messages).toBe(2)
  await nats(`object del ${bucket} ${name} --force`)
  await nats.fails(`object cat ${bucket} ${name}`, 3, 'object not found')
})

test('add accepts the default buckets of Python and Java, but no other settings', async () => {
  const bucket = {discard: 'new', allow_rollup_hdrs: true}
  const python = {subjects: ['$KV.PYTHON.>'], max_msgs_per_subject: 1, allow_msg_ttl: true}
  await client.createStream('KV_PYTHON', {...bucket, ...python})
  await client.createStream('OBJ_JAVA', {...bucket, subjects: ['$O.JAVA.M.>', '$O.JAVA.C.>']})
  await nats.json('kv add PYTHON')
  await nats.json('object add JAVA')
  await nats.fails('kv add PYTHON --marker-ttl 1m', 8, 'other settings: --marker-ttl')
  await nats.fails('object add JAVA --ttl 1h', 8, 'other settings: --ttl')
})

test('object sync says how to get an object whose name it refuses', async () => {
  const cwd = temporaryFolder()
  await nats.json('object add PATHS')
  await nats('object put PATHS --name "/a b"', {stdin: 'content'})
  const {stderr} = await nats('object sync . PATHS --down', {cwd})
  await nats(/To get it: nats (.*)/.exec(stderr)![1]!, {cwd})
  expect(readFileSync(join(cwd, 'FILE'), 'utf8')).toBe('content')
})
