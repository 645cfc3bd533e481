import {positiveDuration} from '#core/flags/flags.ts'
import {goDuration} from '#core/output/human.ts'

export const drainFlags = {
  'drain-timeout': positiveDuration({
    summary: 'After SIGTERM, take no new work, and wait this long for running work',
  }),
}

/** The hint for work that a signal has left unfinished. */
export const describeDraining = (timeout: number | undefined): string =>
  timeout === undefined
    ? 'to finish running work after SIGTERM, add --drain-timeout DURATION'
    : `running work has ${goDuration(timeout)} to finish after SIGTERM; --drain-timeout sets that time`
