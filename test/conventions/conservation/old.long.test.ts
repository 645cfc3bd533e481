import {test} from 'vitest'
import {LINES} from './lines.ts'
import {OBSTACLES_BY_VERSION} from './obstacles.ts'
import {checkConservation, usesStreams} from './run.ts'

test('on server 2.9, no command deletes a message without saying so', async () => {
  await checkConservation({
    version: '2.9',
    lines: LINES.filter(usesStreams),
    sample: 3,
    more: OBSTACLES_BY_VERSION,
  })
})

test('on server 2.10, no command deletes a message without saying so', async () => {
  await checkConservation({version: '2.10', lines: [], sample: 8, more: OBSTACLES_BY_VERSION})
})
