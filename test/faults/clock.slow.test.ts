import {open, readFile} from 'node:fs/promises'
import {expect, test} from 'vitest'
import {Trial} from '#support/faults/trial.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const client = await connectTo(server.url)

/** The milliseconds of the simulated clock that some work takes. */
const measure = (work: () => Promise<unknown>) =>
  new Trial(server.port, client, []).run(async () => {
    const start = performance.now()
    await work()
    return performance.now() - start
  })

test('the clock runs while a timer is awaited', async () => {
  expect(await measure(() => new Promise((resolve) => setTimeout(resolve, 500)))).toBe(500)
})

test('the clock stands still while a module loads', async () => {
  expect(await measure(() => import('#topics/backup/restore.ts'))).toBe(0)
})

test('the clock stands still while files are read', async () => {
  const read = async () => {
    for (let i = 0; i < 100; i++) {
      await readFile('package.json')
      const file = await open('package.json')
      await file.read()
      await file.close()
    }
  }
  expect(await measure(read)).toBe(0)
})
