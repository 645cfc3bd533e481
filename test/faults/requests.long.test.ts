import {expect} from 'vitest'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteStream, purgeStream, sendNewStream} from '#core/jetstream/api/destructive/requests.ts'
import {listStreams, streamInfo} from '#core/jetstream/api/streams.ts'
import {correctSelection} from '#core/jetstream/loss/purge.ts'
import {sweep} from '#support/faults/sweep.ts'
import type {Trial} from '#support/faults/trial.ts'

const announce = ({stream}: Trial) => Announcement.forOwnData(stream.name)

async function exists({client, stream}: Trial): Promise<boolean> {
  const {streams} = await client.api('STREAM.NAMES')
  return streams?.includes(stream.name) ?? false
}

await sweep([
  {
    name: 'a stream is looked up',
    async play(trial) {
      await trial.stream.createWithGaps(3)
      const info = await trial.run(({api}) => streamInfo(api, trial.stream.name))
      if (!trial.error) expect(info?.state.messages).toBe(3)
    },
  },
  {
    name: 'streams are listed',
    async play(trial) {
      await trial.stream.create(0)
      const listing = await trial.run(({api}) => listStreams(api))
      const names = listing?.items.map(({config}) => config.name)
      if (!trial.error) expect(names).toContain(trial.stream.name)
    },
  },
  {
    name: 'a stream is created',
    async play(trial) {
      const config = {name: trial.stream.name, storage: 'memory' as const}
      await trial.run(({api}) => sendNewStream(api, config, announce(trial)))
      if (!trial.error) expect(await exists(trial)).toBe(true)
    },
  },
  {
    name: 'a stream is purged',
    isRepetitive: true,
    async play(trial) {
      const {stream} = trial
      await stream.createWithGaps(3)
      await trial.run(async ({api}) => {
        const selection = await correctSelection(api, await streamInfo(api, stream.name), {keep: 1})
        await purgeStream(api, stream.name, selection, announce(trial))
      })
      const stored = await stream.read()
      expect(stored).toEqual(trial.error && stored.length > 1 ? stream.bodies : ['m3'])
    },
  },
  {
    name: 'a stream is deleted',
    async play(trial) {
      await trial.stream.create(0)
      await trial.run(({api}) => deleteStream(api, trial.stream.name, announce(trial)))
      if (!trial.error) expect(await exists(trial)).toBe(false)
    },
  },
])
