import {listRevisions, listValues, subscribe, watch} from '#support/faults/readers.ts'
import {follow, readToEnd} from '#support/faults/reading.ts'
import {sweep} from '#support/faults/sweep.ts'

const BUCKET = {config: {max_msgs_per_subject: 1}}

await sweep([
  readToEnd('the newest value of each key is read', listValues, BUCKET),
  readToEnd('all revisions are read', listRevisions, BUCKET),
  follow('a bucket is watched', watch, BUCKET),
  follow('the last message of each subject is followed', subscribe({'last-per-subject': true})),
])
