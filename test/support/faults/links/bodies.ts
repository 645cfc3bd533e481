import {expect} from 'vitest'

/** Compares bodies by their positions, because a difference of megabytes cannot be read. */
export function expectBodies(found: Buffer[], wanted: Buffer[]): void {
  const wrong = found.findIndex((body, i) => !wanted[i]?.equals(body))
  expect(wrong, 'the index of the first wrong body').toBe(-1)
  expect(found.length, 'the number of bodies').toBe(wanted.length)
}
