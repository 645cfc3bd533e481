import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {covers, overlap} from '#core/message/subject.ts'

/**
 * Selects the subjects to read for some keys (wildcards allowed; all if empty). Consumers support
 * several subjects since server 2.10, but no overlapping ones. Otherwise all keys are read, and
 * `wanted` selects the right ones.
 */
export function keyFilter(
  bucket: Bucket,
  patterns: string[],
): {subjects: string[]; wanted?: (key: string) => boolean} {
  const unique = patterns.length > 0 ? [...new Set(patterns)] : ['>']
  const needed = unique.filter(
    (pattern) => !unique.some((other) => other !== pattern && covers(other, pattern)),
  )

  // Servers before 2.10 do not send the time with the information about a stream.
  const supportsSeveralSubjects = Boolean(bucket.info?.ts)
  const isDisjoint = needed.every(
    (one, i) => !needed.slice(i + 1).some((other) => overlap(one, other)),
  )
  if (needed.length === 1 || (supportsSeveralSubjects && isDisjoint)) {
    return {subjects: needed.map((pattern) => bucket.subject(pattern))}
  }

  return {
    subjects: [bucket.subject('>')],
    wanted: (key) => needed.some((pattern) => covers(pattern, key)),
  }
}
