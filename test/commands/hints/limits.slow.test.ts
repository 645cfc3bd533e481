import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {followHint, readHint} from '#support/run/hints.ts'
import {startServer} from '#support/servers/server.ts'

const LIMITS = {
  add: 'max_file: 10MB',
  edit: 'max_file: 10MB',
  data: 'max_file: 100KB',
  restore: 'max_file: 10MB',
  odd: 'max_file: 1520000',
  required: 'max_file: 10MB, max_bytes_required: true, disk_max_stream_bytes: 2MB',
  small: 'max_file: 10MB, max_bytes_required: true',
  consumers: 'max_consumers: 2, max_ack_pending: 50',
  free: 'max_streams: -1',
}
const accounts = Object.entries(LIMITS).map(
  ([name, limits]) => `${name} {jetstream: {${limits}}, users: [{user: ${name}, password: p}]}`,
)
const config = `
  jetstream: {max_file: 100MB, limits: {max_request_batch: 20}}
  accounts {${accounts.join('\n')}}`

describe.each(['newest', '2.10', '2.9'] as const)('hints of server %s', async (version) => {
  const server = await startServer({config, jetstream: true, version})
  const as = (user: keyof typeof LIMITS) =>
    server.nats.on(() => server.url.replace('://', `://${user}:p@`))

  test('name a size that fits, with the flag of the command', async () => {
    const nats = as('add')
    await nats('stream add A --subjects a --max-bytes 4MB --defaults')
    const hint = await followHint(nats, 'stream add KV_B --subjects b --max-bytes 7MB --defaults')
    expect(hint).toContain('set --max-bytes 6MiB')
    expect(await readHint(nats, 'kv add C --max-bucket-size 1MB')).toMatch(
      /^streams and buckets have reserved all file storage: lower the size limit of another/,
    )

    await nats('stream edit A --max-bytes 1MB --force')
    expect(await followHint(nats, 'kv add C --max-bucket-size 5MB')).toContain('size 3MiB')
  })

  test('round a size down', async () => {
    await followHint(as('odd'), 'object add A --max-bucket-size 2MB')
  })

  test('count what an edited stream has reserved, and never shrink it', async () => {
    const nats = as('edit')
    await nats('stream add A --subjects a --max-bytes 6MB --defaults')
    await nats('stream add B --subjects b --max-bytes 2MB --defaults')
    const line = 'stream edit A --max-bytes 20MB --force'
    expect(await followHint(nats, line)).toContain('set --max-bytes 8MiB')

    const hint = await readHint(nats, line)
    expect(hint).toContain('at most 8.0 MiB, and its limit is 8.0 MiB: lower the size limit of')
    expect(hint).not.toContain('--max-bytes')
  })

  test('suggest no size that removes messages, and explain a full account', async () => {
    const nats = as('data')
    await nats('stream add A --subjects a --defaults')
    await nats('stream add B --subjects b --max-bytes 80KB --defaults')
    const publish = `pub -J a ${'x'.repeat(60_000)}`
    await nats(publish)

    const hint = await readHint(nats, 'stream edit A --max-bytes 90KB --force')
    expect(hint).toContain('at most 20 KiB, and it has 59 KiB')
    expect(await readHint(nats, publish)).toContain('the account is full: remove messages')
  })

  test('name --config for a restore', async () => {
    const nats = as('restore')
    const folder = join(temporaryFolder(), 'A')
    await nats.each([
      'stream add A --subjects a --max-bytes 8MB --defaults',
      'pub -J a text',
      ['stream', 'backup', 'A', folder],
      'stream rm A --force',
      'stream add B --subjects b --max-bytes 6MB --defaults',
    ])

    const hint = await readHint(nats, `stream restore '${folder}'`)
    const [, size] = /max_bytes to (\d+) in a copy of backup.json.* --config/.exec(hint) ?? []
    expect(Number(size), hint).toBeGreaterThan(4_000_000)
    const backup = JSON.parse(readFileSync(join(folder, 'backup.json'), 'utf8'))
    backup.config.max_bytes = Number(size)
    const file = join(temporaryFolder(), 'backup.json')
    writeFileSync(file, JSON.stringify(backup))
    expect((await nats(['stream', 'restore', folder, '--config', file])).code).toBe(0)
  })

  test('name the limit for each stream, also in a dry run', async () => {
    const nats = as('required')
    const line = 'stream add A --subjects a --max-bytes 3MB --defaults'
    const predicted = await readHint(nats, `${line} --dry-run`)
    expect(await followHint(nats, line)).toBe(predicted)
  })

  test('suggest half of what is free for a missing size, but more than is stored', async () => {
    const nats = as('small')
    const add = 'stream add A --subjects a --max-bytes -1 --defaults'
    expect(await followHint(nats, add)).toContain('set --max-bytes 5MiB')
    expect(await followHint(nats, 'kv add B --max-bucket-size -1')).toContain('size 2560KiB')
    const edit = 'stream edit A --max-bytes -1 --force'
    expect(await followHint(nats, edit)).toContain('set --max-bytes 6400KiB')
  })

  test('tell the limit of the server from that of the account', async () => {
    const hint = await readHint(as('free'), 'stream add A --subjects a --max-bytes 1GB --defaults')
    expect(hint).toMatch(/^the server has too little file storage left.*max_file_store/)
  })

  test('name the limits for consumers', async () => {
    const nats = as('consumers')
    await followHint(nats, 'stream add A --subjects a --max-consumers 5 --defaults')
    await followHint(nats, 'consumer add A ONE --pull --max-pending 99 --defaults')
    const line = 'consumer add A TWO --pull --max-pending 9 --max-pull-batch 99 --defaults'
    await followHint(nats, line)
    expect(await readHint(nats, 'consumer add A THREE --pull --max-pending 9 --defaults')).toMatch(
      /^the account allows 2 consumers per stream/,
    )
  })

  test('suggest only what this server can do', async () => {
    const nats = as('free')
    await nats.each([
      'kv add K',
      'stream add ONE --subjects one --max-consumers 1 --defaults',
      'consumer add ONE A --pull --defaults',
    ])

    for (const line of ['kv put K key value --ttl 1m', 'consumer add ONE B --pull --defaults']) {
      const hint = await readHint(nats, line)
      const [, edit] = /nats (\w+ edit .*)/.exec(hint) ?? []
      expect(edit !== undefined, hint).toBe(version === 'newest')
      if (!edit) continue

      expect(await nats(`${edit} --force`)).toMatchObject({code: 0})
      expect(await nats(line)).toMatchObject({code: 0})
    }
  })

  test('name the stream to change if the subjects of a bucket are taken', async () => {
    const nats = as('free')
    await nats("stream add WIDE --subjects '$KV.TAKEN.>' --defaults")
    expect(await readHint(nats, 'kv add TAKEN', 8)).toMatch(/^change the subjects of stream WIDE/)
  })
})

test('a wrong domain or prefix is not blamed on the server', async () => {
  const {nats} = await startServer({jetstream: true, config: 'jetstream {domain: hub}'})
  expect(await readHint(nats, 'stream ls --js-domain hup', 7)).toMatch(
    /check --js-domain.*this server has the domain hub$/,
  )
  expect(await readHint(nats, 'stream ls --js-api-prefix other', 7)).toContain('--js-api-prefix')
})
