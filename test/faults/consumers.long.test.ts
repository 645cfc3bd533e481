import {cat, subscribe} from '#support/faults/readers.ts'
import {follow, readLast, readToEnd} from '#support/faults/reading.ts'
import {sweep} from '#support/faults/sweep.ts'

await sweep([
  readToEnd('an ordered push consumer reads to the end', cat({})),
  readToEnd('an ordered pull consumer reads to the end', cat({}, 2)),
  readToEnd('a stream without gaps is read to the end', cat({}), {hasGaps: false}),
  readLast(
    'an ordered consumer reads the last message',
    subscribe({last: true, 'terminate-at-end': true}),
  ),
  follow('an ordered push consumer follows', subscribe({})),
  follow('an ordered pull consumer follows', cat({follow: true}, 2)),
  follow('an ordered consumer follows new messages', subscribe({new: true}), {skipsOld: true}),
])
