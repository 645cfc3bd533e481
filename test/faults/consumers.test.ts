import {readSlice} from '../../src/lib/core/jetstream/read/reader.ts'
import {resolveSlice} from '../../src/lib/topics/stream/messages.ts'
import {follow, type Read, readToEnd, subscribe} from '../support/faults/reading.ts'
import {sweep} from '../support/faults/sweep.ts'

/** Reads like `nats stream cat`. With `batch`, it uses a pull consumer. */
const cat =
  (range: {follow?: boolean}, batch?: number): Read =>
  async ({api, stream, show, warn, interrupt}) => {
    const slice = await resolveSlice(api, stream.name, range, warn)
    await readSlice(api, {...slice!, batch}, {message: ({body}) => show(body)}, {warn, interrupt})
  }

await sweep([
  readToEnd('an ordered push consumer reads to the end', cat({})),
  readToEnd('an ordered pull consumer reads to the end', cat({}, 2)),
  follow('an ordered push consumer follows', subscribe({})),
  follow('an ordered pull consumer follows', cat({follow: true}, 2)),
  follow('an ordered consumer follows new messages', subscribe({new: true}), {skipsOld: true}),
])
