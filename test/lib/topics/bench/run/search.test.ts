import {describe, expect, test} from 'vitest'
import {searchRate} from '#topics/bench/run/search/search.ts'

type System = (rate: number, length: number, step: number) => boolean

/** Searches a simulated system. `time` is in lengths of a step. */
async function search(passes: System, options?: Parameters<typeof searchRate>[1]) {
  const steps: {rate: number; length: number; passed: boolean}[] = []
  const found = await searchRate(async (rate, length) => {
    const passed = passes(rate, length, steps.length)
    steps.push({rate, length, passed})
    const limit = passed ? undefined : ({by: 'system', reason: 'slow'} as const)
    return {wanted_rate: rate, rate, seconds: length, passed, limit}
  }, options)
  return {...found, steps, time: steps.reduce((sum, {length}) => sum + length, 0)}
}

describe.each([1.5, 7, 99, 100, 101, 2500, 73_000, 1_234_567, 9e6])('a capacity of %d', (most) => {
  test('is found within 5%, confirmed, and in 36 lengths of a step', async () => {
    const {rate, limit, steps, time} = await search((wanted) => wanted <= most)
    expect(rate / most).toBeGreaterThan(0.95)
    expect(rate).toBeLessThanOrEqual(most)
    expect(limit.by).toBe('system')
    expect(limit.wanted_rate).toBeGreaterThan(most)
    expect(steps.at(-1)).toEqual({rate, length: 3, passed: true})
    expect(time).toBeLessThanOrEqual(36)
  })

  test('is found in spite of a pause in any one step', async () => {
    const {rate, steps} = await search((wanted) => wanted <= most)
    for (const paused of steps.keys()) {
      expect((await search((wanted, _, step) => wanted <= most && step !== paused)).rate).toBe(rate)
    }
  })

  test('is not overestimated because of one lucky step', async () => {
    const {steps} = await search((wanted) => wanted <= most)
    for (const lucky of steps.keys()) {
      const {rate} = await search(
        (wanted, length, step) => wanted <= most || (step === lucky && length === 1),
      )
      expect(rate).toBeLessThanOrEqual(most)
    }
  })
})

test('a queue that only a longer run shows lowers the answer', async () => {
  const {rate, limit} = await search((wanted, length) => wanted <= (length > 1 ? 8000 : 10_000))
  expect(rate).toBeLessThanOrEqual(8000)
  expect(rate).toBeGreaterThan(6500)
  expect(limit.wanted_rate).toBeGreaterThan(8000)
})

test.each([0.5, 50, 100, 12_345])('no step is above a ceiling of %d', async (ceiling) => {
  const {rate, limit, steps} = await search(() => true, {ceiling})
  expect({rate, by: limit.by}).toEqual({rate: ceiling, by: 'ceiling'})
  expect(Math.max(...steps.map((step) => step.rate))).toBe(ceiling)
})

test.each<[string, System]>([
  ['no step', () => false],
  ['no long run', (wanted, length) => wanted < 1e6 && length === 1],
])('the answer is 0 if %s passes', async (_, system) => {
  expect(await search(system)).toMatchObject({rate: 0, limit: {by: 'system', wanted_rate: 1}})
})

test('a first rate skips those at which batches fill too slowly', async () => {
  const {rate} = await search((wanted) => wanted >= 25_000 && wanted <= 80_000, {first: 50_000})
  expect(rate / 80_000).toBeGreaterThan(0.95)
})

test('a capacity that falls to a third during the confirmation is unsteady', async () => {
  let hasFallen = false
  const {rate, unsteady} = await search((wanted, length) => {
    hasFallen ||= length > 1
    return wanted <= (hasFallen ? 150 : 450)
  })
  expect(rate).toBeLessThanOrEqual(150)
  expect(unsteady?.max).toBeGreaterThan(400)
})
