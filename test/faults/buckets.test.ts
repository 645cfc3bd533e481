import {Bucket} from '../../src/lib/core/jetstream/bucket/keys.ts'
import {OutputStream} from '../../src/lib/core/output/stream.ts'
import {watchKeys} from '../../src/lib/topics/kv/render.ts'
import {readRevisions, scanKeys} from '../../src/lib/topics/kv/scan.ts'
import {follow, type Read, readToEnd, subscribe} from '../support/faults/reading.ts'
import {sweep} from '../support/faults/sweep.ts'

const BUCKET = {config: {max_msgs_per_subject: 1}}
/** Nothing is written to it. */
const output = new OutputStream()

const listValues: Read = async ({api, stream, show, warn}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  await scanKeys(bucket, {message: ({body}) => show(body)}, {keys: [], warn})
}

const listRevisions: Read = async ({api, stream, show, warn}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  await readRevisions(bucket, [], {message: ({body}) => show(body)}, {warn})
}

const watch: Read = async ({api, stream, show, warn, interrupt}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  const options = {keys: [], from: 'newest' as const, warn, interrupt}
  await watchKeys(bucket, output, ({value}) => show(Buffer.from(value)), options)
}

await sweep([
  readToEnd('the newest value of each key is read', listValues, BUCKET),
  readToEnd('all revisions are read', listRevisions, BUCKET),
  follow('a bucket is watched', watch, BUCKET),
  follow('the last message of each subject is followed', subscribe({'last-per-subject': true})),
])
