import {nowAsZero, parseMilliseconds} from '#core/base/units.ts'
import {A_DURATION, numberFlag} from './flags.ts'

function readAge(text: string): number | undefined {
  const age = parseMilliseconds(nowAsZero(text))
  return age !== undefined && age >= 0 ? age : undefined
}

/** How long ago, in milliseconds. */
export const ageFlag = numberFlag('DURATION', A_DURATION, readAge, {quantity: 'duration'})
