/** The last microsecond of a millisecond. */
const MAX_FRACTION_MS = 0.999
/** How far the calendar clock has moved away from the steady one, such as while a laptop slept. */
let clockShift = 0

/**
 * `Date.now()`, with fractions of a millisecond from the steady clock. It goes backwards only if
 * the calendar clock does. For durations, use `performance.now()`.
 */
export function readWallClock(): number {
  const steady = performance.timeOrigin + performance.now()
  const calendar = Date.now()
  // The steady clock gives the fraction, but the result must stay within the millisecond of
  // `Date.now()`. A correction is kept in `clockShift`, so the next call continues from this time.
  const time = Math.min(Math.max(steady + clockShift, calendar), calendar + MAX_FRACTION_MS)
  clockShift = time - steady
  return time
}
