import {toRequirement} from '#core/base/server-versions.ts'
import type {Requirement} from '#core/jetstream/api/requirements.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {type ScheduleFlags, withSchedule} from './flags.ts'

/** The server versions that these flags and headers require. Older servers silently ignore them. */
export function publishNeeds(
  flags: ScheduleFlags & {atomic?: boolean},
  given: HeaderList,
): Requirement[] {
  const headers = new Map(withSchedule(given, flags, 0))
  const schedule = headers.get('Nats-Schedule')
  const needs: Requirement[] = []
  if (flags.atomic) needs.push(toRequirement('--atomic', 'atomicBatch'))

  if (schedule?.startsWith('@at ')) {
    needs.push(toRequirement('a scheduled message', 'schedules'))
  } else if (schedule !== undefined) {
    needs.push(toRequirement('a schedule that repeats', 'repeatingSchedules'))
  }

  if (headers.has('Nats-Schedule-Source')) {
    needs.push(toRequirement('--schedule-source', 'scheduleSource'))
  }

  if (headers.has('Nats-TTL')) needs.push(toRequirement('Nats-TTL', 'messageTtl'))
  return needs
}
