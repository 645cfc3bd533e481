import {execFileSync} from 'node:child_process'
import {once} from 'node:events'
import {closeSync, constants, openSync} from 'node:fs'
import {join} from 'node:path'
import {afterEach, expect, test, vi} from 'vitest'
import {ThreadWriter} from '../../../../../src/lib/core/output/pipe/pipes.ts'
import {EXIT_MS, ReaderProbe} from '../../../../../src/lib/core/output/pipe/reader-probe.ts'
import {temporaryFolder} from '../../../../support/lifetime.ts'

afterEach(() => void vi.useRealTimers())

test('a thread waits for a full pipe, and fails when its reader exits', async () => {
  const path = join(temporaryFolder(), 'pipe')
  execFileSync('mkfifo', [path])
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const fd = openSync(path, 'w')

  const writer = new ThreadWriter(fd)
  writer.write(Buffer.alloc(1_000_000))
  // A blocking write would never get here.
  await new Promise(setImmediate)
  expect(writer.writableLength).toBe(1_000_000)

  closeSync(reader)
  expect(await once(writer, 'error')).toMatchObject([{code: 'EPIPE'}])
  closeSync(fd)
})

test('output counts as taken only after a later write, for which the last byte is kept', async () => {
  vi.useFakeTimers()
  let sent = ''
  let taken = 0
  const probe = new ReaderProbe((bytes) => {
    sent += bytes
  })
  const write = async (text: string, ms: number) => {
    probe.write(Buffer.from(text))
    void probe.probed().then(() => taken++)
    await vi.advanceTimersByTimeAsync(ms)
    return {sent, taken}
  }

  expect(await write('a\n', EXIT_MS - 1)).toEqual({sent: 'a', taken: 0})
  expect(await write('b\n', 1)).toEqual({sent: 'a\nb', taken: 0})
  expect(await write('c\n', 1)).toEqual({sent: 'a\nb\nc', taken: 1})
  await vi.advanceTimersByTimeAsync(EXIT_MS)
  expect({sent, taken}).toEqual({sent: 'a\nb\nc\n', taken: 3})
})
