import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

const {hub, leaf} = await startLeafNode({jetstream: true})
const {nats} = leaf
const {api} = await connectTo(leaf.url)
const origin = await connectTo(hub.url)
await origin.createStream('ORDERS')
await origin.storeNumbers('orders.a', 3)
await hub.nats.each(['kv add CONFIG', 'kv put CONFIG k v'])

const cwd = temporaryFolder()
const save = (name: string, text: string) => writeFileSync(join(cwd, name), text)
const waitForCopy = (stream: string, count = 3) =>
  until(async () => (await api(`STREAM.INFO.${stream}`)).state.messages === count)
const HUB = '{"name": "ORDERS", "domain": "hub"}'

test.for([
  ['MIRROR', `--defaults --mirror '${HUB}'`],
  ['SOURCE', `--defaults --source '${HUB}'`],
  ['FILE', '--config stream.json'],
])('stream add takes the domain: %s', async ([name, flags]) => {
  save('stream.json', `{"sources": [${HUB}]}`)
  const {code, stderr} = await nats(`stream add ${name} ${flags}`, {cwd})
  expect(code, stderr).toBe(0)
  await waitForCopy(name!)
})

test('apply takes the domain, and finds no difference afterwards', async () => {
  save(
    'nats.yaml',
    `streams:
  - {name: A, mirror: ${HUB}}
  - {name: B, sources: [${HUB}]}
buckets:
  - {name: COPY, mirror: {name: CONFIG, domain: hub}}
`,
  )
  const applied = await nats('apply -f nats.yaml --force', {cwd})
  expect(applied.code, applied.stderr).toBe(0)
  await Promise.all([waitForCopy('A'), waitForCopy('B'), waitForCopy('KV_COPY', 1)])
  expect(await nats('diff -f nats.yaml', {cwd})).toMatchObject({stdout: 'No changes\n', code: 0})
})

test.for([
  ['"domain": "a.b"', 'must be a name without spaces'],
  ['"domain": "hub", "external": {"api": "$JS.other.API"}', 'contradicts external.api'],
])('a wrong domain is refused: %s', async ([fields, error]) => {
  const mirror = `{"name": "ORDERS", ${fields}}`
  await nats.fails(['stream', 'add', 'WRONG', '--defaults', '--mirror', mirror], 2, error!)

  save('wrong.yaml', `name: WRONG\nmirror: ${mirror}\n`)
  const {code, stderr} = await nats('apply -f wrong.yaml --force', {cwd})
  expect(stderr).toMatch(/wrong\.yaml:2:\d+: domain/)
  expect(code).toBe(2)
  await expect(api('STREAM.INFO.WRONG')).rejects.toThrow('not found')
})
