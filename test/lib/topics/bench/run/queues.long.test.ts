import {expect, test} from 'vitest'
import {drawSystem, getCapacity, searchSystem} from '#support/random/queues.ts'
import {listSeeds} from '#support/random/seeds.ts'

const SEEDS = listSeeds(200)

test('95% of the answers are within 10%, and none is off by a factor of two unnoticed', async () => {
  const inexact: string[] = []
  for (const seed of SEEDS) {
    const system = drawSystem(seed)
    const {rate, unsteady, steps} = await searchSystem(system, {seed})
    const ratio = rate / getCapacity(system)
    const text = `seed ${seed}: ${ratio.toFixed(2)}x for ${JSON.stringify(system)}: ${steps}`
    if (Math.abs(ratio - 1) > 0.1) inexact.push(text)
    if (!unsteady) expect(Math.abs(Math.log2(ratio)), text).toBeLessThan(1)
  }
  expect(inexact.length, inexact.join('\n')).toBeLessThanOrEqual(0.05 * SEEDS.length)
})
