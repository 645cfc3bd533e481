import {existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {CliError} from '#core/base/errors.ts'
import {compressChunk, S2_IDENTIFIER, s2, storeChunk} from '#core/codecs/compressions/s2.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import type {ArchivedMessage, ArchiveEntry} from '#topics/backup/archive/format.ts'
import {readArchive} from '#topics/backup/archive/reader.ts'
import {BackupWriter} from '#topics/backup/archive/writer.ts'
import {archivePath} from '#topics/backup/folder.ts'
import {DistinctTexts} from '#topics/backup/inspect/distinct.ts'

type Random = ReturnType<typeof generator>

const SEEDS = listSeeds(8)
const CONFIG = {name: 'S'}

async function read(file: Buffer, folder = temporaryFolder()) {
  const path = join(folder, 'archive')
  writeFileSync(path, file)
  const entries: ArchiveEntry[] = []
  try {
    for await (const entry of readArchive(path)) entries.push(entry)
    return {entries}
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {entries, error: error.message}
  }
}

function createMessages({below, bytes, integer, text}: Random): ArchivedMessage[] {
  let sequence = 0n
  return Array.from({length: below(20)}, () => {
    sequence += 1n + (BigInt(below(8)) << BigInt(below(57)))
    const rawSubject = below(10) === 0 ? Buffer.from([0x61, 0xff]) : undefined
    return {
      subject: rawSubject?.toString() ?? `s.${text()}`,
      rawSubject,
      sequence: sequence > Number.MAX_SAFE_INTEGER ? sequence : Number(sequence),
      time: BigInt(integer()),
      headers: bytes(below(2) * below(40)),
      body: bytes(below(200)),
    }
  })
}

function write(messages: ArchivedMessage[]): Buffer {
  const folder = join(temporaryFolder(), 'backup')
  const writer = new BackupWriter(folder, CONFIG)
  writer.addConsumer({name: 'C', time: 1n, config: {}, state: {at: 1798224150350855453n}})
  for (const message of messages) writer.addMessage(message)
  writer.finish()
  return readFileSync(archivePath(folder))
}

/** Compresses data in chunks of random sizes, with padding between them. */
function pack(data: Buffer, {below}: Random): Buffer {
  const chunks: Buffer[] = [S2_IDENTIFIER]
  for (let at = 0; at < data.length;) {
    const part = data.subarray(at, at + 1 + below(below(3) === 0 ? 4 : 900))
    chunks.push(below(2) === 0 ? storeChunk(part) : compressChunk(part))
    at += part.length
    if (at < data.length && below(5) === 0) chunks.push(Buffer.from([0xfe, 1, 0, 0, 0]))
  }
  return Buffer.concat(chunks)
}

describe.each(SEEDS)('seed %i', (seed) => {
  test('the reader returns what was written, wherever chunks end', async () => {
    const random = generator(seed)
    const messages = createMessages(random)
    const file = write(messages)

    const {entries, error} = await read(file)
    expect(error).toBeUndefined()
    expect(entries[1]).toMatchObject({name: 'C', state: {at: 1798224150350855453n}})
    expect(entries.slice(2)).toEqual(messages.map((message) => ({kind: 'message', ...message})))
    expect(await read(pack(s2.decompress(file, 1e6), random))).toEqual({entries})
  })

  test('reused buffers have the same content', async () => {
    const random = generator(seed)
    const messages = createMessages(random)
    const path = join(temporaryFolder(), 'archive')
    writeFileSync(path, pack(s2.decompress(write(messages), 1e6), random))

    for await (const entry of readArchive(path, {reuseBuffers: true})) {
      if (entry.kind === 'message') expect(entry).toEqual({kind: 'message', ...messages.shift()})
    }
    expect(messages).toEqual([])
  })

  test('a cut or changed file gives only correct entries, and names the last one', async () => {
    const random = generator(seed)
    const folder = temporaryFolder()
    const data = s2.decompress(write(createMessages(random)), 1e6)
    const file = pack(data, random)
    const whole = (await read(file)).entries

    for (let round = 0; round < 10; round++) {
      const changed = Buffer.from(file)
      const at = random.below(file.length)
      changed.writeUInt8(file.readUInt8(at) ^ (1 << random.below(8)), at)
      const cutData = pack(data.subarray(0, random.below(data.length)), random)

      for (const damaged of [file.subarray(0, at), cutData, changed]) {
        const {entries, error} = await read(damaged, folder)
        // A change in padding has no effect.
        if (damaged === changed && !error) {
          expect(entries).toEqual(whole)
          continue
        }

        expect(entries).toEqual(whole.slice(0, entries.length))
        expect(error).toContain(entries.length > 0 ? `is number ${entries.length},` : 'no entry')
      }
    }
  })

  test('random bytes under correct checksums cause no unexpected error', async () => {
    const random = generator(seed)
    const folder = temporaryFolder()
    const data = s2.decompress(write(createMessages(random)), 1e6)

    for (let round = 0; round < 20; round++) {
      const changed = Buffer.from(data)
      random.bytes(1 + random.below(12)).copy(changed, 8 + random.below(data.length - 8))
      const {error} = await read(s2.compress(changed), folder)
      expect(error ?? 'is damaged').toContain('is damaged')
    }
  })
})

describe('archives that are written byte by byte', () => {
  const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
  const entry = (name: string, sequence: number, body = '') =>
    Buffer.concat([
      Buffer.from([name.length, 0, sequence, 0, body.length]),
      Buffer.from(name + body),
    ])
  const state = (fields: object) => entry('state.json', 0, JSON.stringify(fields))
  const archive = (parts: Buffer[]) =>
    s2.compress(Buffer.concat([Buffer.from('NATSARC1'), ...parts]))
  const START = state({first_seq: 1, last_seq: 0})
  const END = entry('', 0)

  test('the time of a message is exact', async () => {
    const message = hex('03 ba f4 87 c3 cb d5 c9 f4 31 01 00 03 732e61 6f6e65')
    const {entries, error} = await read(archive([START, message, END]))
    expect(error).toBeUndefined()
    expect(entries[1]).toMatchObject({subject: 's.a', sequence: 1, time: 1798224150350855453n})
  })

  test.each([
    ['an invalid name length of 4294967295 bytes', [START, hex('ffffffff0f 00 01 00 00')]],
    [
      'an invalid size of 18446744073709551615 bytes',
      [START, hex('01 00 01 00 ffffffffffffffffff01')],
    ],
    ['more than 64 bits', [START, Buffer.alloc(100, 0xff)]],
    [
      'truncated; the last good entry is number 1, state.json',
      [START, hex('01 00 01 00 ffffff7e')],
    ],
    ['end mark is missing', [START, entry('a', 1)]],
    ['message 2 is out of order', [START, entry('a', 2), entry('a', 2), END]],
    ['before the first sequence', [state({first_seq: 5, last_seq: 9}), entry('a', 4), END]],
    ['has no subject', [START, entry('', 1), END]],
    ['there is data after the end of the archive', [START, END, END]],
    ['does not begin with state.json', [entry('a', 1), END]],
    ['"state.json" is not a JSON object', [entry('state.json', 0, '{'), END]],
    ['first_seq in state.json is not a valid count', [state({first_seq: -1}), END]],
    ['sequences 0 to 3', [state({last_seq: 3}), END]],
    ['sequences 5 to 3', [state({first_seq: 5, last_seq: 3}), END]],
    ['declares 3 messages', [state({messages: 3, first_seq: 1, last_seq: 2}), END]],
    ['0 of 1 consumers', [state({consumer_count: 1}), END]],
    ['has no configuration', [state({consumer_count: 1}), entry('consumers/C', 0, '{}'), END]],
    ['expected a message, but found', [START, entry('consumers/C', 0, '{}'), END]],
  ])('%s', async (problem, parts) => {
    expect((await read(archive(parts))).error).toContain(problem)
  })
})

describe('the writer', () => {
  const message = {subject: 'a', sequence: 1, time: 0n, headers: Buffer.alloc(0)}

  test('splits a large message into chunks', async () => {
    const body = generator(1).bytes(200_000)
    const {entries} = await read(write([{...message, body}]))
    expect(entries[2]?.kind === 'message' && entries[2].body.equals(body)).toBe(true)
  })

  test('creates the folder at the end, and leaves nothing if it is abandoned', () => {
    const parent = temporaryFolder()
    const writer = new BackupWriter(join(parent, 'backup'), CONFIG)
    writer.addMessage({...message, body: Buffer.alloc(100_000)})
    expect(existsSync(join(parent, 'backup'))).toBe(false)
    writer.abandon()
    expect(readdirSync(parent)).toEqual([])
  })

  test('does not write to a folder that was filled meanwhile', () => {
    const folder = join(temporaryFolder(), 'backup')
    mkdirSync(folder)
    const writer = new BackupWriter(folder, CONFIG)
    writeFileSync(join(folder, 'backup.json'), 'other')
    expect(() => writer.finish()).toThrow('is not empty')
    expect(readdirSync(folder)).toEqual(['backup.json'])
  })
})

test('similar subjects are counted exactly', () => {
  const distinct = new DistinctTexts()
  for (let i = 0; i < 600_000; i++) distinct.add(`orders.${i % 400_000}.new`)
  expect(distinct.size).toBe(400_000)
})
