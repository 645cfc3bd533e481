import {expect, test} from 'vitest'
import {allInOrder, forEachConcurrently} from '../../../../src/lib/core/base/concurrent.ts'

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
