import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {SYSTEM} from './platform.ts'

/** Each check starts a program, and a filter can read a time in every message. */
const MAX_CHECKS = 10
const DATE_TIMEOUT_MS = 2000
/** Values of TZ that the runtime can misread: a path, or a POSIX rule such as `JST-9`. */
const FILE_OR_RULE = /^(:?\/|<|[A-Za-z]{3,}[+-]?\d)/

/**
 * Returns a function that checks whether the runtime and the system give a local time the same
 * offset. The runtime trusts the name of the link /etc/localtime, so it misses a zone that is
 * mounted over it. A difference is a UsageError, or a warning if TZ names a zone.
 */
export function createZoneCheck(reporter: Reporter) {
  const checked = new Set<string>()
  return (text: string, time: Date): void => {
    if (SYSTEM !== 'linux' || checked.has(text) || checked.size >= MAX_CHECKS) return

    const systemOffset = readSystemOffset(time)
    const runtimeOffset = formatOffset(-time.getTimezoneOffset())
    if (systemOffset !== undefined && systemOffset !== runtimeOffset) {
      const problem = `${text} has no time zone: it is read as ${runtimeOffset}, but the system uses ${systemOffset}`
      const hint = `include the UTC offset: ${text.includes(':') ? text : `${text}T00:00`}${systemOffset}`
      // For a name such as TZ=Asia/Tokyo, the runtime has its own data, and is right. The system
      // differs because it lacks tzdata. Without TZ, the zone comes from a file.
      const hasZoneName = !FILE_OR_RULE.test(process.env.TZ ?? '/etc/localtime')
      if (!hasZoneName) throw new UsageError(problem, hint)
      reporter.warn(`${problem}; install tzdata, or ${hint}`)
    }
    checked.add(text)
  }
}

/** Returns an offset such as `+0900`, or undefined if `date` fails. */
function readSystemOffset(time: Date): string | undefined {
  const {spawnSync} = process.getBuiltinModule('node:child_process')
  const args = ['-d', `@${Math.floor(time.getTime() / 1000)}`, '+%z']
  const {stdout} = spawnSync('date', args, {encoding: 'utf8', timeout: DATE_TIMEOUT_MS})
  return /^[+-]\d{4}$/m.exec(stdout ?? '')?.[0].replace('-0000', '+0000')
}

function formatOffset(minutes: number): string {
  const whole = Math.trunc(Math.abs(minutes))
  const hhmm = Math.trunc(whole / 60) * 100 + (whole % 60)
  return `${minutes < 0 ? '-' : '+'}${String(hhmm).padStart(4, '0')}`
}
