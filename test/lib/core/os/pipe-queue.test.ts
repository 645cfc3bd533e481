import {execFileSync} from 'node:child_process'
import {closeSync, constants, openSync, readSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ATOMIC_BYTES, closeQueues, findQueue, takeWholeLines} from '#core/os/pipe-queue.ts'
import {writeInThread} from '#core/os/pipes.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {READER_EVENT, testOnLinux} from '#support/linux.ts'
import {generator} from '#support/random/random.ts'

function openPipe() {
  const path = join(temporaryFolder(), 'pipe')
  execFileSync('mkfifo', [path])
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const fd = openSync(path, 'w')
  atEnd(() => {
    closeQueues()
    closeSync(fd)
  })

  /** Returns what is in the pipe now. */
  const read = () => {
    const buffer = Buffer.alloc(1024 * 1024)
    try {
      return buffer.toString('latin1', 0, readSync(reader, buffer))
    } catch {
      return ''
    }
  }
  return {path, fd, reader, read}
}

test('pieces end with a line, and only a long line makes one too large', () => {
  const {below} = generator(1)
  for (let run = 0; run < 200; run++) {
    const longest = [10, 3000, 9000][below(3)]!
    const lines = Array.from({length: 1 + below(40)}, () => `${'x'.repeat(below(longest))}\n`)
    for (let rest = Buffer.from(lines.join('')); rest.length > 0;) {
      const piece = Buffer.from(takeWholeLines(rest))
      expect(piece.at(-1)).toBe(10)
      if (piece.length > ATOMIC_BYTES) expect(piece.indexOf(10)).toBe(piece.length - 1)
      rest = rest.subarray(piece.length)
    }
  }
})

testOnLinux('/proc', 'a full pipe has only whole lines, and taken waits for the last', async () => {
  const {fd, read} = openPipe()
  const queue = findQueue(fd)!
  const text = Array.from({length: 20_000}, (_, i) => `${i} ${'x'.repeat(i % 150)}\n`).join('')
  queue.write(Buffer.from(text))
  expect(queue.busy).toBeDefined()

  let isTaken = false
  void queue.taken()!.then(() => (isTaken = true))
  let received = ''
  while (!isTaken) {
    received += read()
    expect(received.at(-1)).toBe('\n')
    await new Promise(setImmediate)
  }
  expect(received + read()).toBe(text)
})

test('descriptors of one pipe share a queue, and other pipes have their own', () => {
  const {path, fd} = openPipe()
  const second = openSync(path, 'w')
  expect(findQueue(second)).toBe(findQueue(fd))
  expect(findQueue(openPipe().fd)).not.toBe(findQueue(fd))
  closeSync(second)
})

testOnLinux(READER_EVENT, 'nothing waits for a queue whose reader has exited', async () => {
  const {fd, reader} = openPipe()
  const queue = findQueue(fd)!
  queue.write(Buffer.alloc(2_000_000))
  const waits = [queue.busy, queue.taken()]
  closeSync(reader)
  await Promise.all(waits)
  expect(queue.error).toMatchObject({code: 'EPIPE'})
  expect(queue.busy).toBeUndefined()
})

test('a thread waits for a full pipe, and fails when its reader exits', async () => {
  const {fd, reader} = openPipe()
  const done = new Promise((resolve) => writeInThread(fd, Buffer.alloc(1_000_000), resolve))
  // A blocking write would never get here.
  await new Promise(setImmediate)
  closeSync(reader)
  expect(await done).toMatchObject({code: 'EPIPE'})
})
