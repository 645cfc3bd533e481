import {cpSync, readFileSync, statSync, truncateSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {BackupWriter} from '#topics/backup/archive/writer.ts'
import {archivePath} from '#topics/backup/folder.ts'

/** The number of messages in each backup that has some, by the name of its stream. */
export const SAVED_MESSAGES: {[stream: string]: number} = {SAVED: 10, EXPIRED: 4, MISSPELT: 4}

/** Settings of the stream SAVED, which has two subjects and messages of 10 kB. */
const CONFIGS = {
  'max-msgs': {max_msgs: 3},
  'max-bytes': {max_bytes: 35_000},
  'per-subject': {max_msgs_per_subject: 2},
  both: {max_msgs_per_subject: 2, max_msgs: 3},
  'discard-new': {max_msgs: 3, discard: 'new'},
  exact: {max_msgs: 10, max_msgs_per_subject: 5},
  interest: {retention: 'interest'},
  reserved: {max_bytes: 1_000_000},
}

export const CONFIG_FILES = Object.keys(CONFIGS).map((name) => `${name}.json`)

/**
 * Writes the backups that lines name:
 *
 * - `backups/QUEUE_COPY` has a work queue as its source.
 * - `saved/SAVED` can be restored with CONFIG_FILES.
 * - `damaged` has both, and the archive of SAVED is truncated.
 * - `ttl/EXPIRED` and `ttl/MISSPELT` have messages with Nats-TTL in a stream without TTLs.
 *
 * @param url of an empty account
 */
export async function writeBackups(folder: string, url: string): Promise<void> {
  const client = await connectTo(url)
  await client.createStream('QUEUE_COPY', {sources: [{name: 'JOBS'}]})
  await client.createStream('SAVED')
  const body = 'x'.repeat(10_000)
  await client.store(Array.from({length: 10}, (_, i) => ({subject: `saved.${i % 2}`, body})))

  for (const [parent, stream] of Object.entries({backups: 'QUEUE_COPY', saved: 'SAVED'})) {
    const target = join(folder, parent, stream)
    const {code, stderr} = await nats.on(() => url)(['stream', 'backup', stream, target])
    expect({code, stderr}).toMatchObject({code: 0})
    cpSync(target, join(folder, 'damaged', stream), {recursive: true})
  }

  const archive = archivePath(join(folder, 'damaged/SAVED'))
  truncateSync(archive, statSync(archive).size - 20)

  const {config} = JSON.parse(readFileSync(join(folder, 'saved/SAVED/backup.json'), 'utf8'))
  for (const [name, changes] of Object.entries(CONFIGS)) {
    writeFileSync(join(folder, `${name}.json`), JSON.stringify({...config, ...changes}))
  }

  writeWithTtl(folder, 'EXPIRED', '1m')
  writeWithTtl(folder, 'MISSPELT', '1d')
}

/** A mirror stores such messages. They are an hour old. */
function writeWithTtl(folder: string, name: string, ttl: string): void {
  const writer = new BackupWriter(join(folder, 'ttl', name), {name, storage: 'file'})
  for (let sequence = 1; sequence <= SAVED_MESSAGES[name]!; sequence++) {
    writer.addMessage({
      subject: name,
      sequence,
      time: BigInt(Date.now() - 3_600_000) * 1_000_000n,
      headers: Buffer.from(`NATS/1.0\r\nNats-TTL: ${ttl}\r\n\r\n`),
      body: Buffer.from('text'),
    })
  }
  writer.finish()
}
