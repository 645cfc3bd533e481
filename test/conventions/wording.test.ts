import {expect, test} from 'vitest'
import {BUILD} from '#support/program/build.ts'
import {describeBuild} from '../../scripts/docs/program.mjs'

test('summaries are short sentences without a full stop', () => {
  const {commands, topics} = describeBuild(BUILD)
  const wrong = [...commands, ...topics].filter(
    ({summary}) => !/^[A-Z][^\n]{5,59}(?<!\.)$/.test(summary),
  )
  expect(wrong.map(({name, summary}) => `${name}: ${summary}`)).toEqual([])
})
