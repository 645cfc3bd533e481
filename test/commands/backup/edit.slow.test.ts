import {createHash, createHmac} from 'node:crypto'
import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {s2} from '#core/codecs/compressions/s2.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, type ToStore, until} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

// A real server restores each edited backup.

const pickAccount = createAccountPicker(
  await startServer({jetstream: true, config: accountsConfig(40)}),
)

const ORDERS: ToStore[] = [
  {subject: 'orders.europe', body: 'first apple', headers: {Customer: 'alice'}},
  {subject: 'orders.america', body: 'second pear', headers: {Customer: 'bob', Test: 'yes'}},
  {subject: 'orders.europe', body: 'deleted'},
  {subject: 'orders.europe', body: 'third apple'},
  {subject: 'orders.asia.new', body: ''},
  {subject: 'orders.europe', body: 'fourth plum', headers: {Customer: 'alice'}},
  {subject: 'orders.europe', body: 'deleted'},
]

async function prepare() {
  const {url, nats} = pickAccount()
  const client = await connectTo(url)
  const cwd = temporaryFolder()
  const json = (line: string) => nats.json(line, {cwd})
  const run = async (line: string) => {
    const {code, stdout, stderr} = await nats(line, {cwd})
    expect(code, stderr).toBe(0)
    return stdout
  }

  /** Replaces a stream with its edited backup, and compares the result with the report. */
  const edit = async (stream: string, flags: string) => {
    await run(`stream backup ${stream} source`)
    await client.api(`STREAM.DELETE.${stream}`)
    const report = await json(`backup edit source copy ${flags}`)
    await run('stream restore copy')

    const {config, state} = await client.api(`STREAM.INFO.${report.stream}`)
    const {first_ts, last_ts, first_seq, ...counts} = report.restored
    expect(state).toMatchObject(counts)
    // A stream that never had a message begins at 0 or 1.
    expect(state.first_seq || 1).toBe(first_seq || 1)
    return {report, config, state}
  }

  /** The stored messages as the server has them, with times in nanoseconds. */
  const list = async (stream: string) => {
    const {state} = await client.api(`STREAM.INFO.${stream}`)
    const messages = []
    for (let seq = 1; messages.length < state.messages; seq++) {
      const {message} = await client.api(`STREAM.MSG.GET.${stream}`, {seq, next_by_subj: '>'})
      messages.push(message)
      seq = message.seq
    }
    return messages
  }
  return {...client, nats, cwd, run, json, edit, list}
}

async function prepareOrders(config: object = {}) {
  const setup = await prepare()
  await setup.createStream('ORDERS', config)
  await setup.store(ORDERS)
  for (const seq of [3, 7]) await setup.api('STREAM.MSG.DELETE.ORDERS', {seq})
  await setup.api('CONSUMER.CREATE.ORDERS.DISPATCH', {
    stream_name: 'ORDERS',
    config: {
      durable_name: 'DISPATCH',
      ack_policy: 'explicit',
      filter_subjects: ['orders.europe', 'orders.america'],
      description: 'confidential',
      priority_groups: ['primary'],
      priority_policy: 'overflow',
    },
  })
  await setup.listen('delivered')
  await setup.publish({
    subject: '$JS.API.CONSUMER.MSG.NEXT.ORDERS.DISPATCH',
    data: '{"batch":1,"group":"primary"}',
    reply: 'delivered',
  })
  await until(async () => (await setup.api('CONSUMER.INFO.ORDERS.DISPATCH')).num_ack_pending > 0)
  return setup
}

test.each([
  ['', [1, 2, 4, 5, 6]],
  ['--first-seq 2 --last-seq 5', [2, 4, 5]],
  ["--subject 'orders.*' --exclude-subject orders.america", [1, 4, 6]],
  ["--subject orders.america --subject 'orders.asia.>'", [2, 5]],
  ['--header customer --exclude-header Test', [1, 6]],
  ["--header 'Customer: bob'", [2]],
  ["--payload-match '(?i)APPLE|pear' --exclude-payload-match ^first", [2, 4]],
  ['--last-per-subject 2', [2, 4, 5, 6]],
  ['--last-per-subject 1 --payload-match apple', [4]],
  ['--before 1h', []],
])('edit %s keeps %j unchanged, with the last sequence and consumers', async (flags, kept) => {
  const {api, edit, list} = await prepareOrders()
  const before = await list('ORDERS')
  const {state} = await edit('ORDERS', flags)

  expect(await list('ORDERS')).toEqual(before.filter(({seq}) => (kept as number[]).includes(seq)))
  expect(state.last_seq).toBe(7)

  // The server moves a consumer that is behind the first message up to it.
  const {delivered} = await api('CONSUMER.INFO.ORDERS.DISPATCH')
  expect(delivered.stream_seq).toBe(Math.max(1, state.first_seq - 1))
})

test('--after includes its nanosecond, and --before does not', async () => {
  const {edit, list} = await prepareOrders()
  const before = await list('ORDERS')
  await edit('ORDERS', `--after ${before[1].time} --before ${before[3].time}`)
  expect(await list('ORDERS')).toEqual(before.slice(1, 3))
})

test.each([
  ['--subject orders.europe', 'memory', 5],
  ['--subject orders.europe', 'file', 5],
  ['--subject none', 'memory', 0],
  ['--subject none', 'file', 0],
])('--renumber %s begins at 1 in %s, whatever first_seq was', async (flags, storage, count) => {
  const {createStream, store, edit, list} = await prepare()
  await createStream('ORDERS', {first_seq: 1000, storage})
  await store(ORDERS)
  const before = (await list('ORDERS')).filter(({subject}) => flags.endsWith(subject))

  const {state} = await edit('ORDERS', `${flags} --renumber`)
  expect(state.last_seq).toBe(count)
  expect(await list('ORDERS')).toEqual(before.map((message, i) => ({...message, seq: i + 1})))

  await store([{subject: 'orders.next'}])
  expect((await list('ORDERS')).at(-1)).toMatchObject({subject: 'orders.next', seq: count + 1})
})

test('sequences of 64 bits are exact', async () => {
  const {nc, store, run} = await prepare()
  const config = '{"name":"BIG","subjects":["big"],"first_seq":9007199254740993}'
  await nc.request('$JS.API.STREAM.CREATE.BIG', config)
  await store([{subject: 'big'}, {subject: 'big'}, {subject: 'big'}])
  await run('stream backup BIG source')
  await run('stream rm BIG --force')

  await run('backup edit source copy --first-seq 9007199254740995')
  expect(await run('backup validate copy')).toContain(
    '9,007,199,254,740,995 to 9,007,199,254,740,995',
  )
  expect(await run('stream restore copy --json')).toContain('"first_seq": 9007199254740995')
})

test('obfuscation leaves no name or content, and lookup finds the names', async () => {
  const {api, cwd, edit, list, run, json} = await prepareOrders({
    description: 'confidential',
    metadata: {owner: 'alice'},
    republish: {src: 'orders.*', dest: 'confidential.{{wildcard(1)}}'},
    sources: [{name: 'CONFIDENTIAL', subject_transforms: [{src: 'pear.*', dest: 'orders.$1'}]}],
  })
  const {report} = await edit('ORDERS', '--obfuscate --exclude-payload-match plum')

  const file = (path: string) => readFileSync(join(cwd, path))
  const all = `${file('copy/backup.json')}${s2.decompress(file('copy/stream.arc.s2'), 1e6)}`
  expect(all).not.toMatch(/orders|europe|alice|apple|pear|plum|dispatch|primary|confidential/i)
  expect(statSync(join(cwd, 'copy.keys.json')).mode & 0o077).toBe(0)

  const [first] = await list(report.stream)
  const [consumer] = (await api(`CONSUMER.NAMES.${report.stream}`)).consumers
  const customer = /Customer: (\w+)/.exec(atob(first.hdrs))?.[1]
  expect(atob(first.data)).toBe('0'.repeat('first apple'.length))
  expect(
    await run(
      `backup lookup copy.keys.json ${report.stream} ${first.subject} ${consumer} ${customer}`,
    ),
  ).toBe('ORDERS\norders.europe\nDISPATCH\nalice\n')

  const secret = Buffer.from(JSON.parse(String(file('copy.keys.json'))).secret, 'base64')
  const digest = createHmac('sha256', secret).update('ORDERS').digest('hex')
  expect(report.stream).toBe(
    BigInt(`0x${digest.slice(0, 20)}`)
      .toString(32)
      .padStart(16, '0'),
  )

  const again = await json('backup edit source again --obfuscation-key copy.keys.json --last-seq 1')
  expect(again.stream).toBe(report.stream)
  expect(again.obfuscation.tokens).toBe(report.obfuscation.tokens)
  const sourceDigest = createHash('sha256').update(file('source/stream.tar.s2')).digest('hex')
  expect((await json('backup info again')).edit.source_digest).toBe(`sha256:${sourceDigest}`)
})

test('limits that obfuscated messages exceed do not prevent a restore', async () => {
  const {createStream, store, edit} = await prepare()
  await createStream('S', {max_msg_size: 30, max_bytes: 200, discard: 'new'})
  await store([1, 2, 3].map((i) => ({subject: 's.a', body: 'x', headers: {A: String(i)}})))

  const {report, state} = await edit('S', '--obfuscate')
  expect(report.warnings).toEqual([
    "the copy exceeds the stream's limit of 200 B, which can remove messages",
    'max_msg_size was raised to 34, the size of the largest message',
  ])
  expect(state.messages).toBe(3)
})

test('an obfuscated counter can be incremented', async () => {
  const {createStream, edit, list, run} = await prepare()
  await createStream('HITS', {allow_msg_counter: true, allow_direct: true})
  await run('counter increment hits.home 5')

  const {report} = await edit('HITS', '--obfuscate')
  const [{subject}] = await list(report.stream)
  expect(await run(`counter increment ${subject} 2`)).toContain('7')
})

async function prepareBucket() {
  const setup = await prepare()
  await setup.run('kv add CONFIG --history 5')
  await setup.store([
    {subject: '$KV.CONFIG.theme', body: 'light'},
    {subject: '$KV.CONFIG.theme', body: 'dark'},
    {subject: '$KV.CONFIG.gone', body: 'old'},
    {subject: '$KV.CONFIG.gone', headers: {'KV-Operation': 'DEL'}},
    {subject: '$KV.CONFIG.purged', headers: {'KV-Operation': 'PURGE', 'Nats-Rollup': 'sub'}},
  ])
  return setup
}

test('--kv-compact keeps the newest revision of each existing key', async () => {
  const {edit, run} = await prepareBucket()
  const {report} = await edit('KV_CONFIG', '--kv-compact')
  expect(report).toMatchObject({messages_kept: 1, dropped: {kv_compact: 4}})
  expect(await run('kv get CONFIG theme --raw')).toBe('dark')
})

test.each([
  ['--payload-match .', 4],
  ['--payload-match . --kv-compact', 1],
])('%s leaves deleted keys deleted', async (flags, kept) => {
  const {edit, run} = await prepareBucket()
  const {report} = await edit('KV_CONFIG', flags)
  expect(report).toMatchObject({messages_kept: kept, tombstones_removed: 1})
  expect(report.warnings ?? []).toEqual([])
  expect(await run('kv ls CONFIG')).toBe('theme\n')
})

test('a filter that drops delete markers is reported', async () => {
  const {edit} = await prepareBucket()
  const {report} = await edit('KV_CONFIG', '--exclude-header KV-Operation')
  expect(report.tombstones_removed).toBe(2)
  expect(report.warnings).toEqual(['without 2 delete markers, deleted keys may reappear'])
})

test('an obfuscated bucket is a bucket, whose deleted keys stay deleted', async () => {
  const {edit, run} = await prepareBucket()
  const {report} = await edit('KV_CONFIG', '--obfuscate')
  const keys = await run(`kv ls ${report.stream.slice('KV_'.length)}`)
  expect(await run(`backup lookup copy.keys.json ${report.stream} ${keys}`)).toBe(
    'KV_CONFIG\ntheme\n',
  )
})

test('a damaged source leaves neither a folder nor a key file', async () => {
  const {createStream, storeNumbers, run, nats, cwd} = await prepare()
  await createStream('S')
  await storeNumbers('s.a', 100)
  await run('stream backup S source')
  const path = join(cwd, 'source', 'stream.tar.s2')
  writeFileSync(path, s2.compress(s2.decompress(readFileSync(path), 1e6).subarray(0, -8)))

  const error = 'the last good entry is number 100, message 99 on "s.a"'
  await nats.fails('backup edit source copy --obfuscate', 1, error, {cwd})
  expect(readdirSync(cwd)).toEqual(['source'])
})

test('a dry run in a terminal does not say that it wrote a backup', async () => {
  const {createStream, run, nats, cwd} = await prepare()
  await createStream('S')
  await run('stream backup S source')

  const {stdout} = await nats.shownInTerminal('backup edit source copy --dry-run', {cwd})
  expect(stdout).toContain('Nothing Was Written')
  expect(stdout).not.toContain('Wrote')
})

test('the backup of an older server is refused', async () => {
  const {url, nats} = await startServer({jetstream: true, version: '2.10'})
  const cwd = temporaryFolder()
  await (await connectTo(url)).createStream('S')
  await nats('stream backup S old', {cwd})

  for (const line of ['validate old', 'info old', 'edit old copy']) {
    await nats.fails(`backup ${line}`, 1, 'not a NATS Server 2.15 stream backup', {cwd})
  }
})
