import {expect, test} from 'vitest'
import {allInOrder, createLimiter, forEachConcurrently} from '#core/base/concurrent.ts'

const failing = (message: string, wait: Promise<unknown>) =>
  wait.then(() => Promise.reject(new Error(message)))

test('the error of the first value is thrown, even if a later value fails earlier', async () => {
  const second = failing('second', Promise.resolve())
  const first = failing(
    'first',
    second.catch(() => {}),
  )
  await expect(allInOrder([1, first, second])).rejects.toThrow('first')
  expect(await allInOrder([1, Promise.resolve('two')])).toEqual([1, 'two'])
})

test('no further item is started after a failure', async () => {
  const started: number[] = []
  const running = forEachConcurrently([1, 2, 3, 4], 2, async (item) => {
    started.push(item)
    if (item === 1) throw new Error('first')
    await running.catch(() => {})
  })
  await expect(running).rejects.toThrow('first')
  await new Promise((resolve) => setImmediate(resolve))
  expect(started).toEqual([1, 2])
})

test('a limiter starts work in order, within its number and size, and large work alone', async () => {
  const limit = createLimiter(3, 10)
  const running = new Set<number>()
  const together: number[][] = []
  const work = async (i: number) => {
    together.push([...running.add(i)])
    await new Promise(setImmediate)
    running.delete(i)
  }

  await Promise.all([1, 1, 1, 1, 50, 6, 6].map((size, i) => limit(() => work(i), size)))
  expect(together).toEqual([[0], [0, 1], [0, 1, 2], [1, 2, 3], [4], [5], [6]])
})

test('a limiter continues after work that fails', async () => {
  const limit = createLimiter(1)
  const failing = limit(() => Promise.reject(new Error('failed')))
  const next = limit(async () => 'done')
  await expect(failing).rejects.toThrow('failed')
  expect(await next).toBe('done')
})
