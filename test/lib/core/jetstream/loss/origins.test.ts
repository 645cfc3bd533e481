import {expect, test} from 'vitest'
import {defaultStreamConfig} from '#core/jetstream/config/stream-fields.ts'
import {listAddedOrigins} from '#core/jetstream/loss/origins.ts'

const withSource = (start: object) => ({
  ...defaultStreamConfig('COPY'),
  sources: [{name: 'JOBS', ...start}],
})

test.each([
  [0, 0],
  [1, 0],
  [2, 1],
])('a source that gets the start sequence %i counts as %i new origins', (start, count) => {
  const after = withSource({opt_start_seq: start})
  expect(listAddedOrigins(after, withSource({}))).toHaveLength(count)
})
