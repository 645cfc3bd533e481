import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {readRevisions, scanKeys} from '#topics/kv/scan.ts'
import {watchKeys} from '#topics/kv/watch.ts'
import {resolveSlice} from '#topics/stream/messages.ts'
import type {SubscribeFlags} from '#topics/subscribe/flags.ts'
import {readStream} from '#topics/subscribe/stream/read.ts'
import type {Context, Trial} from './trial.ts'

/** Reads a stream, and passes each body to `show`. `ready` says that new messages will be read. */
export type Read = (
  context: Context & {stream: Trial['stream']; show(body: Buffer): void; ready(): void},
) => Promise<unknown>

/** Reads like `nats subscribe --stream` with these flags. */
export const subscribe =
  (flags: Partial<SubscribeFlags>): Read =>
  ({api, stream, show, ready, reporter, interrupt}) => {
    const sink = {message: ({body}: {body: Buffer}) => show(body), async end() {}}
    const trigger = {start: async () => ready()} as never
    const all = {...flags, stream: stream.name} as SubscribeFlags
    const limits = {ignore: [], count: 0, trigger}
    return readStream(api, {subjects: [], flags: all, sink, limits, interrupt, reporter})
  }

/** Reads like `nats stream cat`. With `batch`, it uses a pull consumer. */
export const cat =
  (range: {follow?: boolean}, batch?: number): Read =>
  async ({api, stream, show, reporter, interrupt}) => {
    const slice = await resolveSlice(api, stream.name, range, reporter)
    await readSlice(
      api,
      {...slice!, batch},
      {message: ({body}) => show(body)},
      {reporter, interrupt},
    )
  }

/** Nothing is written to it. */
const output = new OutputStream()

export const listValues: Read = async ({api, stream, show, reporter}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  await scanKeys(bucket, {message: ({body}) => show(body)}, {keys: [], reporter})
}

export const listRevisions: Read = async ({api, stream, show, reporter}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  await readRevisions(bucket, [], {message: ({body}) => show(body)}, {reporter})
}

export const watch: Read = async ({api, stream, show, reporter, interrupt}) => {
  const bucket = await Bucket.open(api, stream.bucket)
  const options = {keys: [], from: 'newest' as const, reporter, interrupt}
  await watchKeys(bucket, output, ({value}) => show(Buffer.from(value)), options)
}
