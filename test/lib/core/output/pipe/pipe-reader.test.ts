import {setFlagsFromString} from 'node:v8'
import {runInNewContext} from 'node:vm'
import {expect, test} from 'vitest'
import {PipeReaderWatcher} from '#core/output/pipe/pipe-reader.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc')

test('a finished wait for the reader does not stay in memory', async () => {
  const reader = new PipeReaderWatcher()
  const wait = new WeakRef(reader.stays(1))
  await reader.stays(1)
  await reader.stays(1)

  collectGarbage()
  expect(wait.deref()).toBeUndefined()
  reader.close()
})
