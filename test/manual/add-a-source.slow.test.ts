import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {readCodeBlocks} from '#support/pages/code-blocks.ts'
import {ROOT} from '#support/program/build.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

function readBlocks(path: string, heading: string): string[] {
  const page = readFileSync(join(ROOT, 'docs', path), 'utf8')
  return readCodeBlocks(page.slice(page.indexOf(heading))).map((lines) =>
    lines.join('\n').replaceAll(' --context prod', ''),
  )
}

const [PLAIN] = readBlocks('guides/cookbook.md', '## Add a source')
const [ADD, FINISH, REMOVE, COPY_KEYS] = readBlocks(
  'reference/server-faults.md',
  '## Give a source',
)

/** An edit then sends its sources as they are, so that the server skips messages. */
const AS_GIVEN = {env: {NATS_COMPAT: 'go'}}

const STREAMS = {
  stream: 'ALL',
  add: (name: string) => `stream add ${name} --subjects ${name.toLowerCase()}.> --defaults`,
  merge: 'stream add ALL --source EU --defaults',
  prefix: (name: string) => name.toLowerCase(),
}
const BUCKETS = {
  stream: 'KV_ALL',
  add: (name: string) => `kv add ${name}`,
  merge: 'kv add ALL --source EU',
  prefix: (name: string) => `$KV.${name}.${name}`,
}

/** EU and US have 10 messages each. ALL has copied those of EU, and has purged 2 of them. */
async function prepare(version: ServerVersion, {stream, add, merge, prefix}: typeof STREAMS) {
  const server = await startServer({jetstream: true, version})
  const {nats} = server
  const client = await connectTo(server.url)
  const readState = async () => (await client.api(`STREAM.INFO.${stream}`)).state
  const expectMessages = (messages: number) => expect.poll(readState).toMatchObject({messages})
  const purge = (filter: string) => client.api(`STREAM.PURGE.${stream}`, {filter})

  for (const name of ['EU', 'US']) {
    await nats.each([add(name), `pub '${prefix(name)}.{{Count}}' x --count 10 --jetstream`])
  }
  await nats(merge)
  await expectMessages(10)
  await client.api(`STREAM.PURGE.${stream}`, {keep: 8})

  async function follow(script = '') {
    const {stderr, code} = await nats.shell(script)
    expect({stderr, code}).toEqual({stderr: expect.not.stringContaining('may skip'), code: 0})
  }

  /** A new message of US follows everything that the server copies from there. */
  async function expectAfterNewMessage(token: string, messages: number) {
    await nats(['pub', `${prefix('US')}.${token}`, token, '--jetstream'])
    const readAll = async () => (await nats(`stream cat ${stream} --raw`)).stdout
    await expect.poll(readAll).toContain(token)
    expect(await readState()).toMatchObject({messages})
  }

  return {server, nats, follow, purge, expectMessages, expectAfterNewMessage}
}

describe.each(['2.10', 'newest'] as const)('server %s', (version) => {
  test.each([
    ['stream', STREAMS, ADD, FINISH, 'us.>'],
    ['stream without a start', STREAMS, PLAIN, '', 'us.>'],
    ['bucket', BUCKETS, 'nats kv edit ALL --source US', '', '$KV.ALL.US.>'],
  ])('a %s gets each message once, also after restarts', async (_, kind, add, finish, copies) => {
    const all = await prepare(version, kind)
    await all.follow(add)
    await all.expectMessages(18)
    await all.follow(finish)
    await all.server.restart()
    await all.expectAfterNewMessage('first', 19)

    await all.purge(copies)
    await all.server.restart()
    await all.expectAfterNewMessage('second', 9)
  })

  test('a source without a copied message is removed and added again', async () => {
    const all = await prepare(version, STREAMS)
    await all.nats.fails('stream edit ALL --source EU --source US --force', 0, 'may skip', AS_GIVEN)
    await all.follow(REMOVE)
    await all.follow(ADD)
    await all.expectMessages(18)
  })

  test('a source with a copied message gets a filter', async () => {
    const all = await prepare(version, STREAMS)
    await all.nats('stream edit ALL --source EU --source US --force', AS_GIVEN)
    await all.expectAfterNewMessage('first', 9)

    const withFilter = (line = '') => line.replace('"US"', '"US","filter_subject":"us.>"')
    await all.follow(REMOVE)
    await all.follow(withFilter(ADD))
    await all.expectMessages(20)
    await all.follow(withFilter(FINISH))
    await all.server.restart()
    await all.expectAfterNewMessage('second', 21)
  })

  test('the skipped keys of a bucket are imported', async () => {
    const all = await prepare(version, BUCKETS)
    await all.nats.fails('kv edit ALL --source US', 0, 'may skip', AS_GIVEN)
    await all.expectAfterNewMessage('first', 9)
    await all.follow(COPY_KEYS)
    await all.expectMessages(19)
  })
})
