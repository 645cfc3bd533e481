import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {readHint} from '#support/run/hints.ts'
import {startServer} from '#support/servers/server.ts'

const config = passwordAuth([
  {user: 'admin', password: 'p', permissions: {}},
  {user: 'writer', password: 'p', permissions: {publish: {allow: ['$KV.>']}}},
])
const server = await startServer({config, jetstream: true})
const as = (user: string) => server.nats.on(() => server.url.replace('://', `://${user}:p@`))
const nats = as('admin')

const value = 'x'.repeat(5000)
const folder = temporaryFolder()
const file = join(folder, 'entries.jsonl')
writeFileSync(file, `${JSON.stringify({key: 'k', value})}\n`)

test.each([
  ['kv', 'put', `k ${value}`, 1],
  ['kv', 'create', `k ${value}`, 1],
  ['kv', 'update', `k ${value} 0`, 1],
  ['kv', 'import', `'${file}'`, 1],
  ['object', 'put', `'${file}' --force`, 1],
  ['object', 'sync', `'${folder}'`, 9],
])('%s %s names the limit of a full bucket', async (topic, verb, rest, code) => {
  await nats(`${topic} add ${verb} --max-bucket-size 4KiB`)
  const line = verb === 'sync' ? `object sync ${rest} sync` : `${topic} ${verb} ${verb} ${rest}`
  const edit = `${topic} edit ${verb} --max-bucket-size`
  expect(await readHint(nats, line, code)).toBe(
    `bucket ${verb} is limited to 4.0 KiB: make room for the new data and its overhead with nats ${edit} SIZE`,
  )

  expect(await nats(`${edit} 10KiB`)).toMatchObject({code: 0})
  expect(await nats(line)).toMatchObject({code: 0})
})

test.each([
  ['SIZE', '--max-bytes 4KiB', '--max-bytes 8KiB'],
  ['COUNT', '--max-msgs 1', '--max-msgs 2'],
  ['EACH', '--discard-per-subject --max-msgs-per-subject 1', '--max-msgs-per-subject 2'],
])('a full stream names its limit: %s', async (name, limit, higher) => {
  const line = `pub -J ${name} ${value.slice(2000)}`
  await nats.each([`stream add ${name} --subjects ${name} --discard new ${limit} --defaults`, line])
  const advice = higher.replace('8KiB', 'SIZE')
  expect(await readHint(nats, line)).toContain(`nats stream edit ${name} ${advice}`)

  await nats(`stream edit ${name} ${higher} --force`)
  expect(await nats(line)).toMatchObject({code: 0})
})

test('a user who may not read the limit still gets the command', async () => {
  await nats('kv add HIDDEN --max-bucket-size 4KiB')
  expect(await readHint(as('writer'), `kv put HIDDEN k ${value}`)).toBe(
    'bucket HIDDEN is full: raise its limit with nats kv edit HIDDEN --max-bucket-size LIMIT',
  )
})
