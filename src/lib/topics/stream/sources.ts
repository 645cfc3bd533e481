// How `stream info` and `stream report` show mirrors and sources.

import {compareValues, type Integer} from '#core/base/integers.ts'
import type {Transform} from '#core/jetstream/api/streams.ts'
import {ifPositive} from '#core/jetstream/config/rows.ts'
import {nanoDuration} from '#core/output/human.ts'

export const byName = (a: {name: string}, b: {name: string}): number =>
  compareValues(a.name, b.name)

/** `src1.a to x.a`, `src1.b untransformed` */
export const renderTransform = ({src, dest}: Transform) =>
  `${src || '>'} ${dest ? `to ${dest}` : 'untransformed'}`

/**
 * Renders the time since the last contact with a mirror or source, in nanoseconds; -1 for never.
 */
export const lastSeen = (active: Integer | undefined, show = nanoDuration): string =>
  ifPositive(active, show) ?? 'never'
