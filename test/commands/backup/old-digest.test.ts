// Up to version 0.19, a backup had a SHA-256 under the key `archive`.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {OLD_BACKUPS} from '#support/fixtures/old-backups.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

/** An empty chunk of padding, which no checksum of the archive covers. */
const PADDING = Buffer.from([0xfe, 0, 0, 0])

describe.each(OLD_BACKUPS)('a backup of server $server', async ({name, description, base64}) => {
  const {nats} = await startServer({jetstream: true})
  const canBeInspected = name === 'stream.arc.s2'

  function writeBackup(...added: Buffer[]) {
    const folder = temporaryFolder()
    const archive = Buffer.concat([Buffer.from(base64, 'base64'), ...added])
    writeFileSync(join(folder, name), archive)
    const size = `"size":${archive.length}`
    writeFileSync(join(folder, 'backup.json'), description.replace(/"size":\d+/, size))
    return folder
  }

  test('is refused if only its SHA-256 shows a change', async () => {
    const folder = writeBackup(PADDING)
    await nats.fails(['backup', 'restore', 'stream', folder], 1, 'its digest differs')
    if (canBeInspected) await nats.fails(['backup', 'validate', folder], 1, 'digest mismatch')
  })

  test('is restored', async () => {
    const folder = writeBackup()
    if (canBeInspected) expect(await nats(['backup', 'validate', folder])).toMatchObject({code: 0})
    expect(await nats(['backup', 'restore', 'stream', folder])).toMatchObject({code: 0})
    expect((await nats('stream cat OLD --raw')).stdout).toBe('message 1\nmessage 2\nmessage 3\n')
  })
})
