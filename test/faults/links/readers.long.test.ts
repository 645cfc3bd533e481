import {expectBodies} from '#support/faults/links/bodies.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import {cat, listValues, type Read, subscribe, watch} from '#support/faults/readers.ts'

type Options = {config?: object; isNew?: boolean; follows?: boolean}

const reading = (
  name: string,
  read: Read,
  {config, isNew, follows}: Options = {},
): LinkScenario => ({
  name,
  isNew,
  direction: 'down',
  async play(trial) {
    const bodies = await trial.fillStream(config)
    const shown: Buffer[] = []
    await trial.run((context) => {
      const show = (body: Buffer) => {
        // The body is a part of a buffer that the connection reuses.
        shown.push(Buffer.from(body))
        if (follows && shown.length === bodies.length) context.stop()
      }
      return read({...context, stream: trial.stream, show, ready() {}})
    })
    expectBodies(shown, bodies)
  },
})

const TO_END = {'terminate-at-end': true}
const BUCKET = {config: {max_msgs_per_subject: 1}}
const DIRECT = {config: {allow_direct: true}, isNew: true}

await overLinks([
  reading('a push consumer reads to the end', cat({})),
  reading('a push consumer follows', subscribe({}), {follows: true}),
  reading('a pull consumer reads to the end', cat({}, 500)),
  reading('gets read to the end', subscribe(TO_END), {config: {retention: 'workqueue'}}),
  reading('direct gets follow', subscribe({direct: true}), {...DIRECT, follows: true}),
  reading('the values of a bucket are read', listValues, BUCKET),
  reading('a bucket is watched', watch, {...BUCKET, follows: true}),
])
