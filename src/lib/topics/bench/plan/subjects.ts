export const MAX_SUBJECTS = 10_000_000

/** The clients of a thread share their random order, which takes up to 40 MB. */
let lastOrder: Uint32Array | undefined

/** The number of digits after the subject, as in the Go client: `orders.017` for 100 subjects. */
export const subjectDigits = (subjects: number): number => String(subjects).length

/**
 * Selects the subject of each message: in turn, or in a random order that is the same for all
 * clients.
 */
export function subjectOrder(subjects: number, random: boolean): (index: number) => number {
  if (!random) return (index) => index % subjects
  const order = lastOrder?.length === subjects ? lastOrder : shuffled(subjects)
  lastOrder = order
  return (index) => order[index % subjects]!
}

/**
 * A reproducible random number below `count` (32-bit splitmix).
 *
 * @param index from 0
 */
export function randomBelow(count: number, index: number): number {
  let t = Math.imul((index % 2 ** 32) + 0x9e3779b9, 0x85ebca6b)
  t = Math.imul(t ^ (t >>> 16), 0x21f0aaad)
  t = Math.imul(t ^ (t >>> 15), 0x735a2d97)
  return ((t ^ (t >>> 15)) >>> 0) % count
}

/** The numbers below `count` in a reproducible random order (Fisher-Yates, mulberry32). */
function shuffled(count: number): Uint32Array {
  const order = new Uint32Array(count).map((_, i) => i)
  let state = 0x9e3779b9
  for (let last = count - 1; last > 0; last--) {
    state = (state + 0x6d2b79f5) | 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    const other = ((t ^ (t >>> 14)) >>> 0) % (last + 1)
    const kept = order[last]!
    order[last] = order[other]!
    order[other] = kept
  }

  return order
}
