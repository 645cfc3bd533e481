import {afterEach, expect, test, vi} from 'vitest'
import {EXIT_MS, ReaderProbe} from '#core/output/pipe/reader-probe.ts'

afterEach(() => void vi.useRealTimers())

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
