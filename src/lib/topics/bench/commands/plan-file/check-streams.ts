import {UsageError} from '#core/base/errors.ts'
import {findUnchangeableSetting} from '../../setup/own-stream.ts'
import type {PlanJob, PlanStage} from './read.ts'

/**
 * Checks that no job would replace the stream or bucket that another job of its stage uses.
 *
 * @throws UsageError
 */
export function checkStreamConflicts(stages: PlanStage[]): void {
  for (const {name, jobs} of stages) {
    for (const [i, job] of jobs.entries()) {
      const earlier = jobs.slice(0, i).find((other) => isConflict(other, job))
      if (!earlier) continue

      throw new UsageError(
        `stage ${name}: the jobs ${earlier.name} and ${job.name} need ${describeTarget(job)} with different storage at the same time`,
        'give each job its own stream or bucket, or use a sweep',
      )
    }
  }
}

/**
 * Whether the later job needs a storage that the stream of the earlier job cannot be changed to.
 */
function isConflict(earlier: PlanJob, later: PlanJob): boolean {
  if (describeTarget(earlier) !== describeTarget(later)) return false

  // The earlier job creates the stream with these settings. A job without a storage creates no
  // stream, and may not use one at all.
  const {stream, bucket} = earlier.plan
  const storage = stream?.storage ?? bucket?.storage
  const persist_mode = stream?.persistAsync ? 'async' : undefined
  return (
    storage !== undefined &&
    findUnchangeableSetting(later.plan, {storage, persist_mode}) !== undefined
  )
}

/** Names the stream or bucket of a job. Jobs with the same text use the same one. */
function describeTarget({plan: {kind, stream, bucket}}: PlanJob): string {
  if (!bucket) return `stream ${stream?.name}`
  return `${kind.startsWith('object') ? 'object store' : 'bucket'} ${bucket.name}`
}
