import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {killAt, signalAt} from '#support/proxies/stop.ts'
import {connectTo, type ToStore, until} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true, config: accountsConfig(40)})
const pickAccount = createAccountPicker(server)
const DETACH = 'kv edit SPARE --no-mirror'
const COPY = /^H?PUB \$KV/

const put = (key: string, body: string, headers = {}): ToStore => ({
  subject: `$KV.MAIN.${key}`,
  body,
  headers,
})

/** Creates the bucket SPARE as a mirror that has these entries. */
async function prepare(entries: ToStore[], flags = '--history 5') {
  const {nats, url} = pickAccount()
  const client = await connectTo(url)
  await nats.each([
    'kv add MAIN --history 5 --marker-ttl 1s',
    `kv add SPARE --mirror MAIN ${flags}`,
  ])
  await client.store(entries)
  const info = () => client.api('STREAM.INFO.KV_SPARE')
  await until(async () => (await info()).state.last_seq >= entries.length)
  await nats('stream rm KV_MAIN --force')

  /** The values of each subject of the stream, in order. */
  const read = async () => {
    const {stdout} = await nats('stream cat KV_SPARE --json')
    const found: {[key: string]: string[]} = {}
    for (const line of stdout.split('\n').slice(0, -1)) {
      const {subject, data, headers} = JSON.parse(line)
      const key = subject.replace('$KV.SPARE.', '')
      found[key] = [...(found[key] ?? []), headers?.['KV-Operation']?.[0] ?? data]
    }
    return found
  }
  const stopAt = (at: number, pattern = COPY) => killAt(nats, url, DETACH, at, pattern)
  return {nats, url, info, read, stopAt}
}

const HISTORY = [
  ...['1', '2', '1'].map((value) => put('a', value)),
  put('b', '1'),
  put('b', '', {'KV-Operation': 'DEL'}),
]

describe('a second run finishes the renaming', () => {
  test.each([
    [1, COPY],
    [3, COPY],
    [5, COPY],
    [1, /STREAM\.PURGE/],
    [2, /STREAM\.UPDATE/],
  ])('after a kill at message %i of %s', async (at, pattern) => {
    const {nats, info, read, stopAt} = await prepare(HISTORY)
    expect(await stopAt(at, pattern)).toBe(true)
    expect((await nats(`${DETACH} --dry-run`)).code).toBe(10)
    expect((await nats(DETACH)).code).toBe(0)
    expect(await read()).toEqual({a: ['1', '2', '1'], b: ['1', 'DEL']})
    expect((await info()).config.metadata).not.toHaveProperty('nats-cli-old-prefix')
  })

  test.each([COPY, /STREAM\.PURGE/])('as a signal at %s advises', async (pattern) => {
    const {nats, url} = await prepare(HISTORY)
    const {stderr, code} = await signalAt('SIGTERM', nats, url, DETACH, 1, pattern)
    expect(stderr).toContain(`to copy the rest, run: nats ${DETACH}`)
    expect(code).toBe(143)
  })

  test('and keeps what an application has written or deleted', async () => {
    const {nats, read, stopAt} = await prepare([...HISTORY, put('c', '1')])
    await stopAt(1)
    await nats.each(['kv put SPARE a 2', 'kv del SPARE c --force'])
    await nats(DETACH)
    expect(await read()).toEqual({a: ['2'], b: ['1', 'DEL'], c: ['DEL']})
  })

  test.each([
    ['the mark', 100],
    ['the condition', 140],
  ])('if %s does not fit the limit on values', async (_, size) => {
    const values = ['x', 'y', 'z'].map((letter) => letter.repeat(size))
    const entries = values.map((value) => put('a', value))
    const {nats, read, stopAt} = await prepare(entries, '--history 5 --max-value-size 160')
    expect(await stopAt(3)).toBe(true)
    expect((await nats(DETACH)).code).toBe(0)
    expect(await read()).toEqual({a: values})
  })

  test('beside another one', async () => {
    const keys = Array.from({length: 100}, (_, i) => `k${i}`)
    const entries = ['1', '2', '3'].flatMap((value) => keys.map((key) => put(key, value)))
    const {nats, read, stopAt} = await prepare(entries)
    await stopAt(1)
    await Promise.all([nats(DETACH), nats(DETACH)])
    expect(await read()).toEqual(Object.fromEntries(keys.map((key) => [key, ['1', '2', '3']])))
  })
})

test('edits keep the old prefix, and exports and copies omit it', async () => {
  const {nats, info, stopAt} = await prepare(HISTORY)
  await stopAt(1)
  const cwd = temporaryFolder()
  const {stdout: exported} = await nats('export')
  expect(exported).not.toContain('prefix')
  writeFileSync(join(cwd, 'all.yaml'), exported)
  expect((await nats('diff all.yaml', {cwd})).code).toBe(0)

  writeFileSync(join(cwd, 'part.json'), '{"metadata": {"b": "2"}}')
  writeFileSync(join(cwd, 'new.yaml'), 'buckets: [{name: SPARE, metadata: {c: "3"}}]')
  const env = {EDITOR: "sed -i.old 's/c: /d: /'"}
  for (const line of [
    'kv edit SPARE --metadata a=1',
    'stream edit KV_SPARE --config part.json --force',
    'apply new.yaml --yes',
    'stream edit KV_SPARE --interactive --force',
  ]) {
    const before = (await info()).config.metadata
    expect((await nats(line, {cwd, env})).code, line).toBe(0)
    const {metadata} = (await info()).config
    expect(metadata, line).not.toEqual(before)
    expect(metadata['nats-cli-old-prefix'], line).toBe('$KV.MAIN.')
  }

  const {stdout} = await nats('stream copy KV_SPARE COPY --subjects other --json')
  expect(JSON.parse(stdout).config.metadata).not.toHaveProperty('nats-cli-old-prefix')
})

test('without the old prefix in the metadata, nothing is purged', async () => {
  const {nats, read} = await prepare([put('a', '1')])
  await nats("stream edit KV_SPARE --no-mirror --subjects '$KV.SPARE.>' --force")
  expect((await nats(DETACH)).code).toBe(0)
  expect(await read()).toEqual({'$KV.MAIN.a': ['1']})
})

describe('the room for copies', () => {
  const entries = Array.from({length: 10}, (_, i) => put(`k${i}`, 'x'.repeat(1000)))

  test('is checked before detaching, and the hint works', async () => {
    const {nats, info, read} = await prepare(entries, '--max-bucket-size 17k')
    await nats.fails(`${DETACH} --max-value-size 500`, 1, 'with at least 1000')
    const {stderr} = await nats.fails(DETACH, 1, 'SPARE is still a mirror')
    expect((await info()).config.mirror).toBeDefined()

    const [flag] = /--max-bucket-size \w+/.exec(stderr)!
    expect((await nats(`${DETACH} ${flag}`)).code).toBe(0)
    const [, final] = /will use ([\d.]+) KiB/.exec(stderr)!
    expect(Number(final) / ((await info()).state.bytes / 1024)).toBeCloseTo(1, 1)
    expect(Object.keys(await read())).toHaveLength(10)
  })

  test('can be added for a second run', async () => {
    const {nats, read, stopAt} = await prepare(entries)
    await stopAt(1)
    await nats.fails(`${DETACH} --max-bucket-size 17k`, 1, '--max-bucket-size SIZE')
    expect((await nats(`${DETACH} --max-bucket-size 30k`)).code).toBe(0)
    expect(Object.keys(await read()).sort()).toEqual(entries.map((_, i) => `k${i}`))
  })
})

describe('keys with their own TTL', () => {
  test('keep the remaining time, and expired ones are skipped with their history', async () => {
    const {nats, read} = await prepare([
      put('lease', '1', {'Nats-TTL': '1h'}),
      put('kept', '1', {'Nats-TTL': 'never'}),
      put('over', '1'),
      put('over', '2', {'Nats-TTL': '2s'}),
    ])
    const {created} = await nats.json('kv get SPARE over')
    await until(() => Date.now() > Date.parse(created) + 2010)

    expect((await nats(DETACH)).stderr.match(/this cannot be undone/g)).toHaveLength(1)
    expect(await read()).toEqual({lease: ['1'], kept: ['1']})
    const getTtl = async (key: string) =>
      (await nats.json(`kv get SPARE ${key}`)).headers['Nats-TTL']
    expect(await getTtl('kept')).toEqual(['never'])
    const seconds = Number.parseInt((await getTtl('lease'))[0], 10)
    expect(seconds).toBeLessThan(3599)
    expect(seconds).toBeGreaterThan(3000)
  })

  test('are not allowed for a marker alone', async () => {
    const marker = {'KV-Operation': 'DEL', 'Nats-TTL': '1h'}
    const {nats, info, read} = await prepare([put('a', '1'), put('a', '', marker)])
    expect((await nats(DETACH)).code).toBe(0)
    expect(await read()).toEqual({a: ['1', 'DEL']})
    expect((await info()).config.allow_msg_ttl).toBe(false)
  })
})
