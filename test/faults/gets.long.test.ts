import {subscribe} from '#support/faults/readers.ts'
import {follow, readLast, readToEnd} from '#support/faults/reading.ts'
import {sweep} from '#support/faults/sweep.ts'

const QUEUE = {config: {retention: 'workqueue'}}
const DIRECT = {config: {allow_direct: true}, isNew: true}
const LAST = {last: true, 'terminate-at-end': true}

await sweep([
  readToEnd('gets read to the end', subscribe({'terminate-at-end': true}), QUEUE),
  readLast('gets read the last message', subscribe(LAST), QUEUE),
  follow('gets follow', subscribe({}), QUEUE),
  readToEnd(
    'direct gets read to the end',
    subscribe({direct: true, 'terminate-at-end': true}),
    DIRECT,
  ),
  readLast('direct gets read the last message', subscribe({...LAST, direct: true}), DIRECT),
  follow('direct gets follow', subscribe({direct: true}), DIRECT),
  follow(
    'direct gets follow the last message of each subject',
    subscribe({direct: true, 'last-per-subject': true}),
    DIRECT,
  ),
])
