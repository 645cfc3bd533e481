import {NS_PER_MS} from '#core/base/units.ts'
import {findTtl} from '#core/message/ttl.ts'
import {formatNumber, serverClock} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type Loss, lossOfAtMost, NO_LOSS} from '../api/destructive/loss.ts'
import type {LeaderInfo} from '../api/streams.ts'

/** The maximum number of messages whose headers are read. */
const MAX_READ = 100_000
const OLD_TTL = 'messages that have a Nats-TTL header already'

/**
 * With `allow_msg_ttl`, the TTLs of stored messages begin to apply. A stream has such messages from
 * its sources, or from servers before 2.11.
 */
export async function estimateOldTtls(api: JetStreamApi, info: LeaderInfo): Promise<Loss> {
  const {config, state, ts} = info
  if (state.messages > MAX_READ) {
    if (config.mirror || config.sources?.length) return lossOfAtMost(state.messages, OLD_TTL)
    return {...NO_LOSS, unchecked: `whether ${formatNumber(state.messages)} messages have old TTLs`}
  }

  const now = serverClock({ts})
  let count = 0
  let hasExpired = false
  const message: Receiver['message'] = ({headers}, {time}) => {
    const expiry = time + (findTtl(headers) ?? Infinity) / NS_PER_MS
    if (expiry < Infinity) count++
    if (expiry <= now) hasExpired = true
  }

  const {readSlice} = await import('../read/reader.ts')
  const slice = {stream: config.name, subjects: [], start: {sequence: 1}, end: state.last_seq}
  await readSlice(api, {...slice, headersOnly: true}, {message}, {reporter: SILENT})
  return {...lossOfAtMost(count, OLD_TTL), isDelayed: !hasExpired}
}
