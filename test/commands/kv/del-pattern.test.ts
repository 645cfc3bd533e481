import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const toLines = (keys: string[]) =>
  keys.map((key) => `${JSON.stringify({key, value: 'x'})}\n`).join('')

describe.each([undefined, '2.9'] as const)('on server %s', async (version) => {
  const server = await startServer({jetstream: true, version})
  const {nats} = server
  const client = await connectTo(server.url)

  async function addBucket(name: string, keys: string[], flags = '') {
    await nats.each([`kv add ${name} ${flags}`.trim()])
    await nats(`kv import ${name}`, {stdin: toLines(keys)})
  }
  const listKeys = async (name: string) => (await nats(`kv ls ${name} --names`)).stdout

  test('each matching key that has a value gets one marker, and keeps its history', async () => {
    await addBucket('MARKED', ['tmp.a', 'tmp.b.c', 'tmp.gone', 'keep'], '--history 5')
    await nats('kv del MARKED tmp.gone --force')
    const line = "kv del MARKED --pattern 'tmp.>'"

    await nats.fails(line, 2, '--force')
    const preview = await nats(`${line} --dry-run`)
    expect(preview).toMatchObject({code: 10, stdout: expect.stringContaining('2 keys')})
    expect(await nats.json(`${line} --force`)).toEqual({bucket: 'MARKED', keys: 2})
    expect(await listKeys('MARKED')).toBe('keep\n')

    await nats.fails(line, 0, 'Nothing to delete: no keys')
    expect(await nats(`${line} --dry-run`)).toMatchObject({code: 0})
    expect(await nats.json('stream info KV_MARKED')).toMatchObject({state: {messages: 7}})
  })

  test('a key that is set after the listing is deleted too', async () => {
    await addBucket('BUSY', ['tmp.a', 'tmp.b'])
    const proxy = await startProxy(server, async (socket, upstream) => {
      upstream.pipe(socket)
      for await (const data of socket.iterator({destroyOnReturn: false})) {
        if (data.includes('HPUB $KV.BUSY.tmp.a')) await nats('kv put BUSY tmp.b new')
        upstream.write(data)
      }
    })
    const line = `kv del BUSY --pattern 'tmp.*' --force --server ${proxy.url}`
    await nats.fails(line, 0, 'Deleted 2 keys')
    expect(await listKeys('BUSY')).toBe('')
  })

  test('a stored key with a wildcard is deleted like the others', async () => {
    await addBucket('ODD', ['tmp.a'])
    await client.store([{subject: '$KV.ODD.tmp.*', body: 'x'}])
    await nats('kv put ODD tmp.b x')
    expect(await nats.json("kv del ODD --pattern 'tmp.>' --force")).toMatchObject({keys: 3})
    expect(await listKeys('ODD')).toBe('')
  })

  test('a full bucket stops it with 9, and another run deletes the rest', async () => {
    const keys = Array.from({length: 20}, (_, i) => `tmp.${i}`)
    await addBucket('FULL', keys, '--history 2')
    const {state} = await nats.json('stream info KV_FULL')
    await nats(`kv edit FULL --max-bucket-size ${state.bytes + 600} --force`)
    const line = "kv del FULL --pattern '>' --force"

    const stderr = expect.stringMatching(/stopped after (7|10) of 20 keys.*\n.*--max-bucket-size/)
    expect(await nats(line)).toMatchObject({code: 9, stderr})
    await nats('kv edit FULL --max-bucket-size 1MB --force')
    expect(await nats(line)).toMatchObject({code: 0})
    expect(await listKeys('FULL')).toBe('')
    expect(await nats.json('stream info KV_FULL')).toMatchObject({state: {last_seq: 40}})
  })

  test('the hint makes room for the markers', async () => {
    await addBucket('SMALL', ['a'], '--max-value-size 10')
    const line = "kv del SMALL --pattern '>' --force"
    const {code, stderr} = await nats(line)
    expect(code).toBe(1)
    await nats.shell(`${/nats kv edit [^`\n]*/.exec(stderr)![0]} --force`)
    expect(await nats.json(line)).toMatchObject({keys: 1})
  })

  test('a mistake deletes nothing', async () => {
    await addBucket('SAFE', ['a'])
    await nats('kv add COPY --mirror SAFE')
    await nats.fails("kv del COPY --pattern '>' --force", 1, 'is a mirror')
    await nats.fails("kv del SAFE '>' --force", 2, '--pattern')
    for (const rest of ["''", 'a b', 'a --whole', 'a --revision 1', "'a*'"]) {
      expect(await nats(`kv del SAFE --pattern ${rest} --force`)).toMatchObject({code: 2})
    }
    await nats.fails('kv del SAFE --pattern --force', 2, '--pattern')
    expect(await listKeys('SAFE')).toBe('a\n')
  })
})
