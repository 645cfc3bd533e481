import {execFileSync} from 'node:child_process'
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {beforeEach, describe, expect, onTestFinished, test, vi} from 'vitest'
import {describeError} from '#core/base/errors.ts'
import {replaceFile} from '#core/os/files.ts'
import {withLock} from '#core/os/lock.ts'
import {testWithDevice} from '#support/linux.ts'

const TIMEOUT = 150
let folder: string
let lock: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'nats-files-'))
  lock = join(folder, 'lock')
  return () => rmSync(folder, {recursive: true})
})

/** Adds one to the number in a file, under the lock. */
function increment(timeout = TIMEOUT): Promise<void> {
  const file = join(folder, 'number')
  const add = () =>
    writeFileSync(file, String(Number(existsSync(file) ? readFileSync(file, 'utf8') : 0) + 1))
  return withLock(lock, add, timeout)
}

/**
 * Stops the clock for the timeout of a lock, so that tests can advance it. `withLock` still polls
 * every 2 to 12 ms.
 */
function stopClock(): void {
  vi.useFakeTimers({toFake: ['performance']})
  onTestFinished(() => void vi.useRealTimers())
}

describe('withLock', () => {
  test('removes the lock of a dead process after the timeout', async () => {
    stopClock()
    writeFileSync(lock, 'dead')
    const waiting = Array.from({length: 20}, () => increment())
    await sleep(20)
    vi.advanceTimersByTime(TIMEOUT)
    await sleep(20)
    expect(readFileSync(lock, 'utf8')).toBe('dead')
    vi.advanceTimersByTime(1)
    await Promise.all(waiting)
    expect(readFileSync(join(folder, 'number'), 'utf8')).toBe('20')
    expect(readdirSync(folder)).toEqual(['number'])
  })

  test('waits as long as the owner of the lock changes', async () => {
    stopClock()
    writeFileSync(lock, '0')
    const waiting = increment(1000)

    for (let owner = 1; owner <= 12; owner++) {
      await sleep(20)
      vi.advanceTimersByTime(900)
      expect(existsSync(join(folder, 'number'))).toBe(false)
      writeFileSync(lock, String(owner))
    }

    rmSync(lock)
    await waiting
    expect(readFileSync(join(folder, 'number'), 'utf8')).toBe('1')
  })

  test('lets only one process remove a lock, and reports a stuck lock if that process is dead, too', async () => {
    writeFileSync(lock, 'dead')
    writeFileSync(`${lock}.dead`, '')
    await expect(increment()).rejects.toMatchObject({
      message: `the lock is stuck: ${lock}`,
      hint: `remove it: \`rm ${lock}*\``,
    })
    expect(readFileSync(lock, 'utf8')).toBe('dead')
  })

  test('quotes the path in the command that removes a stuck lock', async () => {
    const path = join(folder, 'my lock')
    writeFileSync(path, 'dead')
    writeFileSync(`${path}.dead`, '')
    await expect(withLock(path, () => {}, 10)).rejects.toMatchObject({
      hint: `remove it: \`rm '${path}'*\``,
    })
  })

  test('releases the lock after a failure', async () => {
    const fail = () => {
      throw new Error('failed')
    }
    await expect(withLock(lock, fail)).rejects.toThrow('failed')
    expect(existsSync(lock)).toBe(false)
  })
})

testWithDevice('replaceFile never replaces a device', () => {
  const path = join(folder, 'link')
  symlinkSync('/dev/null', path)
  replaceFile(path, 'text')
  expect(statSync('/dev/null').isCharacterDevice()).toBe(true)
  expect(lstatSync(path).isSymbolicLink()).toBe(true)
})

test('replaceFile writes to a pipe by its name or descriptor', () => {
  const pipe = join(folder, 'pipe')
  execFileSync('sh', ['-c', 'mkfifo "$0"', pipe])

  const fd = openSync(pipe, 'r+')
  const buffer = Buffer.alloc(100)
  for (const path of [pipe, `/dev/fd/${fd}`]) {
    replaceFile(path, path)
    expect(buffer.toString('utf8', 0, readSync(fd, buffer))).toBe(path)
  }

  closeSync(fd)
  expect(statSync(pipe).isFIFO()).toBe(true)
})

test('errors of replaceFile name the missing folder, or the file', () => {
  const failed = (path: string) => {
    try {
      replaceFile(path, 'text')
    } catch (error) {
      return describeError(error).message
    }
    return undefined
  }

  expect(failed(join(folder, 'missing', 'file'))).toBe(
    `"${join(folder, 'missing')}" does not exist`,
  )
  replaceFile(join(folder, 'file'), 'text')
  expect(failed(join(folder, 'file', 'x.yaml'))).toBe(
    `"${join(folder, 'file', 'x.yaml')}" is not in a folder`,
  )
})

test('replaceFile leaves no temporary files after a failure', () => {
  const path = join(folder, 'there')
  replaceFile(join(folder, 'file'), 'text')
  expect(() => replaceFile(join(path, 'file'), 'text')).toThrow('ENOENT')
  expect(() => replaceFile(folder, 'text')).toThrow()
  expect(readdirSync(folder)).toEqual(['file'])
})
