// `kv del --pattern` and `kv purge` with a pattern, in full buckets and beside mirrors.
import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const COMMANDS: Record<string, (name: string, pattern: string) => string> = {
  del: (name, pattern) => `kv del ${name} --pattern '${pattern}' --force`,
  purge: (name, pattern) => `kv purge ${name} '${pattern}' --force`,
}

describe.each([undefined, '2.10', '2.9'] as const)('on server %s', async (version) => {
  const server = await startServer({jetstream: true, version})
  const {nats} = server
  const client = await connectTo(server.url)
  let buckets = 0

  const readState = async (name: string) => (await client.api(`STREAM.INFO.KV_${name}`)).state
  const count = async (name: string, pattern: string) =>
    (await nats(['kv', 'ls', name, pattern, '--names'])).stdout.split('\n').length - 1

  /** A bucket with 20 keys `keep.*`, and then 20 keys `tmp.*`. */
  async function addBucket(history: number, size: number) {
    const name = `B${buckets++}`
    await nats.each([`kv add ${name} --history ${history}`])
    const entries = ['keep', 'tmp'].flatMap((prefix) =>
      Array.from({length: 20}, (_, i) => ({
        subject: `$KV.${name}.${prefix}.${i}`,
        body: 'x'.repeat(size),
      })),
    )
    await client.store(entries)
    return name
  }

  async function addFullBucket(history: number, size: number, discard: string, limit = 'bytes') {
    const name = await addBucket(history, size)
    const {bytes, messages} = await readState(name)
    const flag = limit === 'bytes' ? `--max-bytes ${bytes + 1}` : `--max-msgs ${messages}`
    await nats.each([`stream edit KV_${name} ${flag} --discard ${discard} --force`])
    return name
  }

  async function followHint(stderr: string) {
    expect(stderr).toMatch(/nats stream purge KV_B\d+ --subject '\$KV\.B\d+\.tmp\.>'/)
    const edit = /nats (kv|stream) edit [^`]*/.exec(stderr)![0]
    expect(await nats.shell(`${edit} --force`)).toMatchObject({code: 0})
  }

  test.each([
    ['del', 5, 60, 'bytes'],
    ['del', 1, 1, 'bytes'],
    ['del', 5, 60, 'messages'],
    ['purge', 1, 1, 'bytes'],
    ['purge', 5, 500, 'bytes'],
    ['purge', 5, 500, 'messages'],
  ])(
    '%s pushes out no key: history %i, values of %i bytes, limit of %s',
    async (command, history, size, limit) => {
      const name = await addFullBucket(history, size, 'old', limit)
      const line = COMMANDS[command]!(name, 'tmp.>')
      expect(await nats(`${line} --dry-run`)).toMatchObject({code: 8})
      const {code, stderr} = await nats(line)
      expect([code, (await readState(name)).last_seq]).toEqual([8, 40])

      await followHint(stderr)
      expect(await nats(line)).toMatchObject({code: 0})
      expect([await count(name, 'keep.>'), await count(name, 'tmp.>')]).toEqual([20, 0])
    },
  )

  test.each(['del', 'purge'])('%s works in a full cache, and for all keys', async (command) => {
    const cache = await addFullBucket(1, 500, 'old')
    expect(await nats(COMMANDS[command]!(cache, 'tmp.>'))).toMatchObject({code: 0})
    expect([await count(cache, 'keep.>'), await count(cache, 'tmp.>')]).toEqual([20, 0])

    for (const all of ['>', '*.*']) {
      const name = await addFullBucket(5, 1, 'old')
      expect(await nats(COMMANDS[command]!(name, all))).toMatchObject({code: 0})
      expect(await count(name, '>')).toBe(0)
    }
  })

  test.each([
    ['del', 5, 60],
    ['del', 1, 1],
    ['purge', 5, 60],
    ['purge', 1, 1],
  ])(
    '%s has a hint that works if the bucket refuses markers: history %i',
    async (command, history, size) => {
      const name = await addFullBucket(history, size, 'new')
      const line = COMMANDS[command]!(name, 'tmp.>')
      const {code, stderr} = await nats(line)
      expect(code).not.toBe(0)
      expect(stderr).not.toContain('at least')

      await followHint(stderr)
      expect(await nats(line)).toMatchObject({code: 0})
      expect([await count(name, 'keep.>'), await count(name, 'tmp.>')]).toEqual([20, 0])
    },
  )

  test('purge leaves one marker for each matching key, also a deleted one, and can be repeated', async () => {
    const name = await addBucket(5, 10)
    await nats.each([`kv del ${name} tmp.0 --force`, `kv add NEAR --mirror ${name} --history 5`])
    await expect.poll(async () => (await readState('NEAR')).last_seq).toBe(41)
    const line = COMMANDS.purge!(name, 'tmp.*')

    expect(await nats.json(line)).toEqual({bucket: name, key: 'tmp.*', purged: 21})
    expect(await nats.json(line)).toMatchObject({purged: 0})
    expect(await readState(name)).toMatchObject({messages: 40, last_seq: 61})
    // On server 2.9, a purge marker makes the mirror skip others.
    if (version === '2.9') return
    await expect.poll(() => readState('NEAR')).toMatchObject({messages: 40, last_seq: 61})
    expect([await count('NEAR', 'keep.>'), await count('NEAR', 'tmp.>')]).toEqual([20, 0])
  })

  test('a stored key with a wildcard is purged, and takes no other key or marker with it', async () => {
    const name = await addBucket(5, 10)
    const keys = ['tmp.*', 'tmp.deep.key']
    await client.store(keys.map((key) => ({subject: `$KV.${name}.${key}`, body: 'x'})))
    expect(await nats.json(COMMANDS.purge!(name, 'tmp.*'))).toMatchObject({purged: 21})
    expect(await readState(name)).toMatchObject({messages: 42, last_seq: 63})
    expect((await nats(`kv ls ${name} 'tmp.>' --names`)).stdout).toBe('tmp.deep.key\n')
  })

  test('the count says "at least" if markers get no answer', async () => {
    const name = await addBucket(1, 10)
    const proxy = await startProxy(server, (socket, upstream) => {
      upstream.pipe(socket)
      socket.on('data', (data) => {
        if (data.includes('HPUB')) upstream.unpipe(socket)
        upstream.write(data)
      })
    })
    const running = nats.start(`${COMMANDS.del!(name, 'tmp.>')} --server ${proxy.url} --timeout 1m`)
    await expect.poll(async () => (await readState(name)).last_seq).toBeGreaterThan(40)
    running.kill('SIGTERM')
    expect((await running.done).stderr).toContain('stopped after at least 0 of 20 keys')
  })
})
