import {describe, expect, test} from 'vitest'
import {bench, counts, doubts} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
const bucket = (name: string) => `--bucket ${name} --storage memory --maxbytes 64MB`

describe('kv', () => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 1 --clients 3', [1]],
    ['--msgs 10 --clients 3', [4, 3, 3]],
    ['--msgs 101 --clients 2', [51, 50]],
  ])('counts: %s', async (words, each) => {
    const name = `C${each.join('-')}`
    const total = each.reduce((sum, count) => sum + count)
    const put = await bench(nats, `kv put ${bucket(name)} ${words}`)
    expect({code: put.code, counts: counts(put.run)}).toEqual({code: 0, counts: each})
    expect(put.run).toMatchObject({messages: total, bytes: 128 * total, errors: 0, retries: 0})

    expect(put.result.stream).toMatchObject({
      name: `KV_${name}`,
      description: 'nats bench bucket',
      storage: 'memory',
    })

    const keys = (await nats(`kv ls ${name}`)).stdout.trim().split('\n')
    expect(keys.map(Number).sort((a, b) => a - b)).toEqual(Array.from({length: total}, (_, i) => i))

    const got = await bench(nats, `kv get --bucket ${name} ${words}`)
    expect({code: got.code, counts: counts(got.run)}).toEqual({code: 0, counts: each})
    expect(got.run).toMatchObject({messages: total, bytes: 128 * total, errors: 0})
    expect(got.run.latency).toMatchObject({of: 'get', count: total})
  })

  test('--randomize and --history', async () => {
    const put = await bench(
      nats,
      `kv put ${bucket('RANDOM')} --msgs 400 --randomize 10 --history 5 --clients 2`,
    )
    expect(put.code).toBe(0)

    const {config, state} = await client.api('STREAM.INFO.KV_RANDOM')
    expect(config.max_msgs_per_subject).toBe(5)
    expect(state).toMatchObject({messages: 50, num_subjects: 10})
    const got = await bench(nats, 'kv get --bucket RANDOM --msgs 100 --randomize 10')
    expect(got.run).toMatchObject({messages: 100, errors: 0})
  })

  test('missing and deleted keys count as errors', async () => {
    await bench(nats, `kv put ${bucket('MISSING')} --msgs 10`)
    expect((await nats('kv del MISSING 3 --force')).code).toBe(0)
    const {run, code, stderr} = await bench(nats, 'kv get --bucket MISSING --msgs 12')
    expect(code).toBe(9)
    expect(run).toMatchObject({messages: 9, errors: 3})
    expect(run.error_messages).toEqual([
      {message: 'key not found', count: 2},
      {message: 'key is deleted', count: 1},
    ])
    expect(stderr).toContain('3 messages failed: key not found')
  })

  test('an existing bucket is used unchanged, and purged only after confirmation', async () => {
    await nats('kv add THERE --history 3 --storage memory')
    const {code, stderr} = await bench(nats, 'kv put --bucket THERE --msgs 5')
    expect(code).toBe(0)
    expect(stderr).toContain('Using the existing bucket THERE unchanged: storage memory, history 3')
    await nats.fails('bench kv put --bucket THERE --msgs 5 --purge', 2, '--force')
    expect((await bench(nats, 'kv put --bucket THERE --msgs 2 --purge --force')).code).toBe(0)
    expect((await client.api('STREAM.INFO.KV_THERE')).state.messages).toBe(2)

    // Buckets that a benchmark created are purged without confirmation.
    await bench(nats, `kv put ${bucket('MADE')} --msgs 5`)
    expect((await bench(nats, `kv put ${bucket('MADE')} --msgs 2 --purge`)).code).toBe(0)
    expect((await client.api('STREAM.INFO.KV_MADE')).state.messages).toBe(2)
  })

  test('get reads a bucket without direct gets', async () => {
    await bench(nats, `kv put ${bucket('LEADER')} --msgs 12`)
    const {config} = await client.api('STREAM.INFO.KV_LEADER')
    await client.api('STREAM.UPDATE.KV_LEADER', {...config, allow_direct: false})
    expect((await nats('kv del LEADER 3 --force')).code).toBe(0)
    const {run} = await bench(nats, 'kv get --bucket LEADER --msgs 13')
    expect(run).toMatchObject({messages: 11, bytes: 11 * 128, errors: 2})
  })

  test('put and get accept --duration', async () => {
    await bench(nats, `kv put ${bucket('TIMED')} --duration 500ms --throughput 200`)
    const {num_subjects: keys} = (await client.api('STREAM.INFO.KV_TIMED')).state
    expect(keys).toBeGreaterThan(10)
    // Clients take turns with the keys, so a faster one leaves gaps at the end.
    await nats(`kv put TIMED ${keys + 1} x`)
    const {run, code} = await bench(nats, 'kv get --bucket TIMED --duration 500ms --clients 2')
    expect({code, errors: run.errors}).toEqual({code: 0, errors: 0})
  })

  test('missing buckets and invalid names are reported', async () => {
    await nats.fails('bench kv get --bucket NONE', 3, 'bucket not found: NONE')
    await nats.fails("bench kv put --bucket 'a b'", 2, '"a b" is not a valid bucket name')
  })
})

describe('object', () => {
  test.each<[words: string, each: number[], size: number]>([
    ['--msgs 1 --size 1', [1], 1],
    ['--msgs 12 --size 2', [12], 2],
    ['--msgs 5 --clients 2 --size 300KiB', [3, 2], 300 * 1024],
    ['--msgs 2 --size 10000 --chunk-size 1KiB', [2], 10_000],
  ])('counts: %s', async (words, each, size) => {
    const name = `O${size}`
    const total = each.reduce((sum, count) => sum + count)
    const put = await bench(nats, `object put ${bucket(name)} ${words}`)
    expect({code: put.code, counts: counts(put.run)}).toEqual({code: 0, counts: each})
    expect(put.run).toMatchObject({messages: total, bytes: size * total, errors: 0, retries: 0})
    expect(put.result.stream).toMatchObject({name: `OBJ_${name}`, description: 'nats bench bucket'})

    const listed = await nats.json(`object ls ${name}`)
    expect(
      listed.map((object: {name: string; size: number}) => [object.name, object.size]).sort(),
    ).toEqual(Array.from({length: total}, (_, i) => [String(i), size]).sort())

    const got = await bench(
      nats,
      `object get --bucket ${name} --msgs ${total} --clients ${each.length} --size ${size}`,
    )
    expect({code: got.code, counts: counts(got.run)}).toEqual({code: 0, counts: each})

    expect(got.run).toMatchObject({
      messages: total,
      bytes: size * total,
      latency: {of: 'get', count: total},
    })
    expect(doubts(got.result)).toEqual([])
  })

  test('replaced objects leave no chunks; missing ones count as errors', async () => {
    const words = `object put ${bucket('AGAIN')} --msgs 3 --size 200KiB`
    await bench(nats, `${words} --repeat 2`)

    // Each object has two chunks and its metadata.
    expect((await client.api('STREAM.INFO.OBJ_AGAIN')).state.messages).toBe(9)
    const {run, code} = await bench(nats, 'object get --bucket AGAIN --msgs 5')
    expect({code, messages: run.messages, errors: run.error_messages}).toEqual({
      code: 9,
      messages: 3,
      errors: [{message: 'object not found', count: 2}],
    })
    await nats.fails('bench object get --bucket NONE', 3, 'bucket not found: NONE')
  })

  test('get with --duration reads the objects before the first missing name', async () => {
    await bench(nats, `object put ${bucket('TIMED')} --msgs 2 --size 10`)
    await nats('object put TIMED --name 3', {stdin: 'x'})
    const {run, code} = await bench(nats, 'object get --bucket TIMED --duration 1s --clients 2')
    expect({code, errors: run.errors}).toEqual({code: 0, errors: 0})
    expect(run.messages).toBeGreaterThan(0)
  })

  test('damaged objects count as errors', async () => {
    await bench(nats, `object put ${bucket('DAMAGED')} --msgs 2 --size 200KiB`)
    await client.api('STREAM.MSG.DELETE.OBJ_DAMAGED', {seq: 1})
    const {run, code} = await bench(nats, 'object get --bucket DAMAGED --msgs 2')
    expect({code, messages: run.messages, errors: run.errors}).toEqual({
      code: 9,
      messages: 1,
      errors: 1,
    })
    expect(run.error_messages[0]!.message).toContain('has lost chunks')
  })

  test('objects that do not fit in a full bucket count as errors', async () => {
    const {run, code} = await bench(
      nats,
      'object put --bucket FULL --storage memory --maxbytes 1MB --msgs 3',
    )
    expect({code, errors: run.errors, messages: run.messages}).toEqual({
      code: 9,
      errors: 3,
      messages: 0,
    })
  })
})
