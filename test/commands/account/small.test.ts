import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const account = (name: string, size: string) =>
  `${name} {jetstream: {max_file: ${size}, max_mem: 0, max_streams: 0, max_bytes_required: true}, users: [{user: ${name}, password: p}]}`
const config = `
  jetstream: {max_file: 2GB}
  accounts {
    ${['add', 'apply', 'letters', 'memory'].map((name) => account(name, '10MB')).join('\n')}
    ${account('large', '1GB')}
    ${account('full', '10MB')}
  }`
const server = await startServer({config, jetstream: true})
const as = (user: string) => server.nats.on(() => server.url.replace('://', `://${user}:p@`))

const RESERVED = 'gets a size limit of 5.0 MiB'

test('add names the size that it chooses, and can be repeated', async () => {
  const nats = as('add')
  const line = 'stream add FIRST --subjects first --defaults'
  await nats.fails(`${line} --dry-run`, 10, RESERVED)
  expect(await nats(line)).toMatchObject({code: 0, stderr: expect.stringContaining(RESERVED)})
  expect(await nats(line)).toMatchObject({code: 0, stderr: expect.not.stringContaining(RESERVED)})

  await nats('kv add REST --max-bucket-size 5MiB')
  await nats.fails('kv add SMALL --max-bucket-size 1MB', 1, 'have reserved all file storage')
  await nats.fails('stream add NEXT --subjects next --defaults --dry-run', 1, '(10047)')
})

test('apply and dead-letters setup name it, too', async () => {
  const applied = await as('apply')('apply -f - --yes', {stdin: 'streams: [{name: FIRST}]'})
  expect(applied).toMatchObject({code: 0, stderr: expect.stringContaining(RESERVED)})
  expect((await as('letters')('dead-letters setup')).stderr).toContain(RESERVED)
})

test('a default that leaves room gets no warning', async () => {
  const {stderr, code} = await as('large')('stream add FIRST --subjects first --defaults')
  expect({code, stderr}).toEqual({code: 0, stderr: expect.not.stringContaining('WARNING')})
})

test('a limit of 0 allows no memory, but any number of streams', async () => {
  const nats = as('memory')
  const {stdout} = await nats('account info')
  expect(stdout).toContain('Memory: 0 B of 0 B')
  expect(stdout).toContain('Streams: 0 of Unlimited')

  const line = 'stream add M --subjects m --storage memory --max-bytes 1MB --defaults'
  await nats.fails(line, 1, 'the account allows no memory storage')
  await nats.fails(`${line} --dry-run`, 1, 'the account allows no memory storage')
})

test('the dry run of an import counts what a bucket stores besides the values', async () => {
  const nats = as('full')
  await nats('kv add K --max-bucket-size 1000')
  const entries = (count: number) =>
    Array.from({length: count}, (_, i) => `{"key":"k${i}","value":"${'x'.repeat(100)}"}\n`).join('')

  for (const flags of ['--dry-run', '']) {
    expect((await nats(`kv import K - ${flags}`.trim(), {stdin: entries(5)})).code).toBe(0)
    await nats('stream purge KV_K --force')
    expect((await nats(`kv import K - ${flags}`.trim(), {stdin: entries(6)})).code).toBe(9)
  }
})
