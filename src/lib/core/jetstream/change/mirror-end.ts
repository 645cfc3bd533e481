import {delay} from '#core/base/timer.ts'
import {counted} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type LeaderInfo, type StreamConfig, streamInfo} from '../api/streams.ts'
import {Contacts} from './contact.ts'

/** A mirror that has copied nothing for this long has stalled, or has lost its origin. */
const STALL_MS = 3000
const POLL_MS = 50

/**
 * A stream cannot become a mirror again, so before it stops mirroring, it copies what it can get.
 * What it then lacks is a loss of the update (loss/origins.ts).
 *
 * @returns the stream after the wait; undefined if the update ends no mirror
 */
export async function waitIfMirrorEnds(
  api: JetStreamApi,
  before: StreamConfig,
  after: StreamConfig,
): Promise<LeaderInfo | undefined> {
  if (!before.mirror || after.mirror) return undefined

  const contacts = new Contacts()
  const start = performance.now()
  let progress = {at: start, info: await streamInfo(api, before.name)}
  for (let info = progress.info, isReported = false; ; info = await streamInfo(api, before.name)) {
    const {mirror, state} = info
    if (mirror && contacts.isAnswering(mirror) && !mirror.lag) return info
    if (state.last_seq !== progress.info.state.last_seq) progress = {at: performance.now(), info}
    if (performance.now() - progress.at > STALL_MS) return info

    if (mirror?.lag && !isReported && progress.at - start > STALL_MS) {
      isReported = true
      api.reporter.inform(`Waiting for the mirror to copy ${counted(mirror.lag, 'message')}`)
    }
    await delay(POLL_MS)
  }
}
