import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {countAnnounced} from './messages.ts'
import {LOCAL_LINES, OBSTACLES} from './obstacles.ts'
import {findWrongPreview, runPreview} from './preview.ts'
import {checkConservation} from './run.ts'

test('a dry run shows what servers refuse, and what a restore loses', async () => {
  const runs = await checkConservation({lines: [], sample: 0, more: OBSTACLES})

  // A mistake in a line would fail both runs in the same way.
  expect(runs.filter(({result}) => result.code === 2).map(({line}) => line.text)).toEqual([])

  // Restores announce the exact number. Servers take a while to delete messages without interest.
  const restores = runs.filter(
    ({line: {text}, result}) => /restore (?!.*interest)/.test(text) && result.code === 0,
  )
  const announced = restores.map(({preview}) => countAnnounced(preview!.text.stderr))
  expect(announced).toEqual(restores.map(({lost}) => lost))
  expect(announced.toSorted()).toEqual([0, 0, 0, 4, 6, 7, 7, 7])
})

test('a dry run shows whether a command can delete from the files of the user', async () => {
  const options = {home: temporaryFolder()}
  const prepared = await nats.each(
    [
      'context add old',
      'plugins register greet sh',
      'auth operator add ACME',
      'auth account add APP --defaults',
      'auth account add BUYER --defaults',
      'auth account keys add APP reader',
      'auth user add ann APP --key reader --defaults',
      'auth account exports add prices "prices.>" APP',
      'auth account imports add prices "prices.>" BUYER --source APP',
      'auth account mappings add APP old new 100',
    ],
    options,
  )
  expect(prepared.filter(({code}) => code !== 0)).toEqual([])

  for (const [line, code] of LOCAL_LINES) {
    const preview = await runPreview((flags) => nats(`${line} ${flags}`, options))
    const real = await nats(line, options)
    const wrong = findWrongPreview(preview, real, 0)
    expect.soft({line, code: real.code, wrong}).toEqual({line, code})
  }
})
