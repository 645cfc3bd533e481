// Compares each flag that takes a position with a list of the messages of a stream with gaps.

import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

type Stored = {seq: number; subject: string; time: string}

const LENGTH = 12
/** Whether a message stays. The seeded shapes follow. */
const SHAPES: {[name: string]: (seq: number) => boolean} = {
  'no gaps': () => true,
  'one message': (seq) => seq === 1,
  'gaps at both ends and in the middle': (seq) => [2, 6, 7, 9].includes(seq),
}
for (const seed of listSeeds(2)) {
  const {below} = generator(seed * 7919)
  const kept = Array.from({length: LENGTH}, () => below(2) === 0)
  SHAPES[`seed ${seed}`] = (seq) => kept[seq - 1]!
}

const GET = '$JS.API.STREAM.MSG.GET.>'
const config = passwordAuth([
  {user: 'admin', password: 'p'},
  {user: 'noget', password: 'p', permissions: {publish: {deny: [GET]}}},
  {user: 'nolook', password: 'p', permissions: {publish: {deny: [GET, '$JS.API.STREAM.INFO.>']}}},
])

const sequences = (messages: Stored[]) => messages.map(({seq}) => seq)
const toUnixTime = (time: string) =>
  `@${Math.floor(Date.parse(time) / 1000)}${/\.\d+/.exec(time)?.[0] ?? ''}`

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', async (version) => {
  const server = await startServer({jetstream: true, version, config})
  const as = (user: string) => server.url.replace('://', `://${user}:p@`)
  const nats = server.nats.on(() => as('admin'))
  const {api, createStream, store} = await connectTo(as('admin'))
  let count = 0

  /** The body of a message is its sequence. `all` has the deleted messages too. */
  async function createWithGaps(storage: string, stays: (seq: number) => boolean) {
    const name = `S${++count}`
    await createStream(name, {storage})
    const all: Stored[] = []
    for (let seq = 1; seq <= LENGTH; seq++) {
      await store([
        {subject: `s${count}.${seq < 8 && seq % 2 === 0 ? 'a' : 'b'}`, body: String(seq)},
      ])
      all.push((await api(`STREAM.MSG.GET.${name}`, {seq})).message)
    }
    for (const {seq} of all) if (!stays(seq)) await api(`STREAM.MSG.DELETE.${name}`, {seq})
    return {name, prefix: `s${count}`, all, kept: all.filter(({seq}) => stays(seq))}
  }

  async function read(line: string, user = 'admin') {
    const {stdout, stderr, code} = await nats(`${line} --raw`, {env: {NATS_URL: as(user)}})
    expect(code, `${line}: ${stderr}`).toBe(0)
    return stdout.split('\n').filter(Boolean).map(Number)
  }

  test('apply refuses only a start time that can crash the server', async () => {
    const apply = (stream: string, time: string) => {
      const consumer = {name: 'C', deliver_policy: 'by_start_time', opt_start_time: time}
      const stdin = JSON.stringify({streams: [{name: stream, consumers: [consumer]}]})
      return nats('apply -f - --yes', {stdin})
    }

    const gaps = await createWithGaps('memory', (seq) => seq % 2 === 1)
    const late = new Date(Date.parse(gaps.all[0]!.time) + 1).toISOString()
    const {code, stderr} = await apply(gaps.name, late)
    expect(stderr.includes('can crash server 2.9')).toBe(version === '2.9')
    expect(code, stderr).toBe(version === '2.9' ? 1 : 0)

    const early = await createWithGaps('memory', (seq) => seq % 2 === 1)
    const whole = await createWithGaps('memory', () => true)
    const onDisk = await createWithGaps('file', (seq) => seq % 2 === 1)
    expect((await apply(early.name, '2020-01-01T00:00:00Z')).code).toBe(0)
    for (const {name, all} of [whole, onDisk]) {
      expect((await apply(name, all[9]!.time)).code).toBe(0)
    }
  })

  describe.each(['memory', 'file'])('%s storage', (storage) => {
    describe.each(Object.entries(SHAPES))('%s', (_, stays) => {
      test('readers start and stop at a position', async () => {
        const {name, prefix, all, kept} = await createWithGaps(storage, stays)
        for (const {seq, time} of all.filter(({seq}) => seq % 3 === 0 || seq === 1)) {
          const later = kept.filter((message) => message.seq >= seq)
          const from = sequences(later)
          const to = sequences(kept.filter((message) => message.seq <= seq))
          const cat = `stream cat ${name}`
          const check = async (line: string, expected: number[], user?: string) =>
            expect(await read(line, user), `${line} (sequence ${seq})`).toEqual(expected)

          await check(`${cat} --from ${seq}`, from)
          await check(`${cat} --from ${time}`, from)
          await check(`${cat} --to ${seq}`, to)
          await check(`${cat} --to ${toUnixTime(time)}`, to)
          await check(`sub --stream ${name} --start-sequence ${seq} -T`, from)
          await check(`${cat} --from ${time} --subject ${prefix}.a --subject ${prefix}.b`, from)
          const ofA = sequences(later.filter(({subject}) => subject.endsWith('.a')))
          await check(`${cat} --from ${time} --subject ${prefix}.a`, ofA)
          if (seq === 6) await check(`${cat} --from ${time}`, from, 'noget')
          if (seq === 9 && version !== '2.9') await check(`${cat} --from ${time}`, from, 'nolook')
          if (from.length === 0) continue
          await check(`${cat} --from ${time} --follow --limit 1`, from.slice(0, 1))
        }
      })

      test.for(['sequence', 'time'])('purge deletes what is before a %s', async (kind) => {
        const {name, all, kept} = await createWithGaps(storage, stays)
        let left = kept
        for (const {seq, time} of all.filter(({seq}) => [1, 2, 5, 7, 11].includes(seq))) {
          const flag =
            kind === 'time' ? `--before ${time}` : `--${seq % 2 ? 'seq' : 'before'} ${seq}`
          const purged = left.filter((message) => message.seq < seq).length
          left = left.slice(purged)

          for (const mode of ['--dry-run', '--force']) {
            const line = `stream purge ${name} ${flag} ${mode} --json`
            const {stdout, stderr, code} = await nats(line)
            expect(code, `${line}: ${stderr}`).toBe(mode === '--dry-run' && purged > 0 ? 10 : 0)
            expect(JSON.parse(stdout).purged, `${line} (sequence ${seq})`).toBe(purged)
          }
          expect(await read(`stream cat ${name}`)).toEqual(sequences(left))
          expect((await api(`STREAM.INFO.${name}`)).state.last_seq).toBe(LENGTH)
        }
      })

      test('a consumer starts at a position, and nothing before it is unfinished', async () => {
        const {name, prefix, all, kept} = await createWithGaps(storage, stays)
        const from = (seq: number) => sequences(kept).filter((other) => other >= seq)
        const starts: [flags: string, expected: number[]][] = [
          ['--deliver 5', from(5)],
          [`--deliver ${all[2]!.time}`, from(3)],
          [`--deliver ${toUnixTime(all[9]!.time)}`, from(10)],
          ['--deliver new', []],
        ]
        // Server 2.9 has only one filter, and can miss the last message of it.
        const ofB = sequences(kept.filter(({subject}) => subject.endsWith('.b')))
        if (version !== '2.9') {
          starts.push([`--deliver last --filter ${prefix}.b`, ofB.slice(-1)])
          starts.push([`--deliver ${all[4]!.time} --filter ${prefix}.a,${prefix}.b`, from(5)])
        }
        for (const [i, [flags]] of starts.entries()) {
          const {code, stderr} = await nats(`consumer add ${name} C${i} --pull --defaults ${flags}`)
          expect(code, stderr).toBe(0)
        }

        await store([{subject: `${prefix}.b`, body: String(LENGTH + 1)}])
        for (const [i, [flags, stored]] of starts.entries()) {
          const expected = [...stored, LENGTH + 1]
          const cat = `stream cat ${name} --consumer C${i}`
          expect(await read(cat), flags).toEqual(expected)
          expect(await read(`consumer next ${name} C${i} --no-ack`), flags).toEqual([expected[0]])
          expect(await read(cat), flags).toEqual(expected)
        }
      })

      if (version !== 'newest') return
      test('a consumer is reset to a position', async () => {
        const {name, prefix, all, kept} = await createWithGaps(storage, stays)
        await nats(`consumer add ${name} C --pull --defaults`)
        await store([{subject: `${prefix}.b`, body: String(LENGTH + 1)}])
        for (const {seq, time} of [all[9]!, all[2]!]) {
          for (const flag of [`--from ${time}`, `--from ${seq}`, `--sequence ${seq}`]) {
            expect((await nats(`consumer reset ${name} C ${flag} --force`)).code).toBe(0)
            const next = sequences(kept).find((other) => other >= seq) ?? LENGTH + 1
            expect(await read(`consumer next ${name} C --no-ack`), flag).toEqual([next])
          }
        }
      })
    })
  })
})

describe('positions beyond the end', async () => {
  const server = await startServer({jetstream: true})
  const {nats} = server
  const {api, createStream, storeNumbers} = await connectTo(server.url)
  const cwd = temporaryFolder()
  await createStream('S')
  await storeNumbers('s.a', 5)
  await nats.each(['consumer add S C --pull --defaults', 'backup stream S saved'], {cwd})

  const LINES = [
    'stream purge S --force --before',
    "stream purge 'S*' --force --before",
    'stream cat S --from',
    'stream cat S --to',
    'stream cat S --follow --from',
    'stream grep S 1 --to',
    'stream cat ./saved --from',
    'consumer reset S C --force --from',
    'consumer add S NEW --pull --defaults --deliver',
    'consumer copy S C NEW --deliver',
  ]

  test.for(LINES)('a number like a time is refused: %s', async (line) => {
    const flag = line.split(' ').at(-1)
    await nats.fails(`${line} 1797709129`, 2, `for a time, write ${flag} @1797709129\n`, {cwd})
    await nats.fails(`${line} 20261121`, 2, `for a time, write ${flag} 2026-11-21\n`, {cwd})
    const {state} = await api('STREAM.INFO.S')
    expect(state).toMatchObject({messages: 5, last_seq: 5, consumer_count: 1})
  })

  test.for([
    'stream purge S --dry-run --before',
    'stream purge S --dry-run --seq',
    'stream cat S --from',
    'stream cat S --to',
    'stream cat ./saved --to',
    'sub --stream S -T --start-sequence',
    'consumer reset S C --dry-run --from',
    'consumer add S NEW --pull --defaults --dry-run --deliver',
  ])('another number gets a warning, unlike the next sequence: %s', async (line) => {
    const flag = line.split(' ').at(-1)
    const code = line.includes('--dry-run') ? 10 : 0
    const beyond = await nats(`${line} 7`, {cwd})
    expect(beyond.stderr).toContain(`WARNING: ${flag} 7 is beyond the last sequence of S (5)`)
    expect(beyond.code).toBe(code)

    const next = await nats(`${line} 6`, {cwd})
    expect(next.stderr).not.toContain('WARNING')
    expect(next.code).toBe(code)
  })

  test('purge warns of a time in the future', async () => {
    const purge = async (time: string) =>
      (await nats(`stream purge S --dry-run --before ${time}`)).stderr
    expect(await purge('2100-01-01')).toContain('WARNING: --before is in the future')
    expect(await purge(new Date().toISOString())).toBe('')
  })

  test('cat says if it shows what a consumer for the last message of each subject skips', async () => {
    await createStream('LAST')
    await storeNumbers('last.a', 1)
    await storeNumbers('last.b', 2, 1)
    await nats('consumer add LAST C --pull --defaults --deliver subject')
    const cat = () => nats('stream cat LAST --consumer C --raw')
    expect((await cat()).stderr).toContain('may include earlier messages that it will not receive')

    await nats('consumer next LAST C --count 2')
    await storeNumbers('last.a', 1, 3)
    await until(async () => (await api('CONSUMER.INFO.LAST.C')).num_ack_pending === 0)
    expect(await cat()).toMatchObject({stdout: '3\n', stderr: ''})
  })

  test('a number like a Unix time is a sequence in a stream that has reached it', async () => {
    await createStream('LONG', {first_seq: 1797709128})
    await storeNumbers('long.a', 3)
    const result = await nats('stream cat LONG --raw --from 1797709129')
    expect(result).toMatchObject({stdout: '1\n2\n', stderr: '', code: 0})
  })
})
