const {RUNS, SEED} = process.env

/** Whether tests that usually take a sample of their combinations run all of them. */
export const RUNS_ALL = RUNS === 'all'

/** The seeds of a test: RUNS of them, or else the usual number. They begin with SEED, or 1. */
export function listSeeds(usual: number): number[] {
  const count = RUNS_ALL ? usual : readNumber('RUNS', RUNS, usual)
  const first = readNumber('SEED', SEED, 1)
  return Array.from({length: count}, (_, i) => first + i)
}

function readNumber(name: string, text: string | undefined, usual: number): number {
  if (!text) return usual
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} must be a positive integer, not ${text}`)
  return Number(text)
}
