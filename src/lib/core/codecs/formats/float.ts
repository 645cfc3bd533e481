/** The powers that a double has exactly. */
const POWERS_OF_TEN = Array.from({length: 23}, (_, exponent) => Number(`1e${exponent}`))

/** The number with the fewest digits that is read as this float: 0.1 for 0.10000000149011612. */
export function shortenFloat(float: number): number {
  if (float === 0 || !Number.isFinite(float)) return float

  const magnitude = Math.floor(Math.log10(Math.abs(float)))
  // If fewer digits are enough, rounding to six finds them too, except in the smallest floats.
  for (let digits = magnitude < -37 ? 1 : 6; digits <= 9; digits++) {
    const scale = POWERS_OF_TEN[digits - 1 - magnitude]
    // Arithmetic is ten times as fast as toPrecision.
    const rounded = scale ? roundToEven(float * scale) / scale : Number(float.toPrecision(digits))
    if (Math.fround(rounded) === float) return rounded
  }
  return float
}

/** Changes the list: `map` would allocate each number separately. */
export function shortenFloats(floats: number[]): number[] {
  for (let i = 0; i < floats.length; i++) floats[i] = shortenFloat(floats[i] ?? 0)
  return floats
}

/** Rounds halves as printf does. */
function roundToEven(value: number): number {
  const rounded = Math.floor(value + 0.5)
  return rounded - value === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded
}
