import {greatest, plus} from '../../core/base/integers.ts'
import type {JetStreamApi} from '../../core/jetstream/api.ts'
import {consumerInfo, listFilters} from '../../core/jetstream/consumers.ts'
import {checkName} from '../../core/jetstream/name.ts'
import type {Position} from '../../core/jetstream/read/position.ts'
import {number} from '../../core/output/human.ts'

/** The messages that a consumer has not finished: those of its filters after its ack floor. */
export async function findUnfinished(
  api: JetStreamApi,
  stream: string,
  name: string,
  warn: (text: string) => void,
): Promise<{subject: string[]; from: Position}> {
  checkName('consumer', name)
  const info = await consumerInfo(api, stream, name)
  const {config, num_ack_pending: unacknowledged = 0} = info
  const delivered = info.delivered?.stream_seq ?? 0
  const subject = listFilters(config).filter((filter) => filter !== '>')
  if (unacknowledged === 0) return {subject, from: {sequence: plus(delivered, 1)}}

  warn(
    `${name} has delivered up to sequence ${delivered}, with ${number(unacknowledged)} unacknowledged. The server does not say which, so acknowledged ones may be shown, too`,
  )
  const next = plus(info.ack_floor?.stream_seq ?? 0, 1)
  return {subject, from: {sequence: greatest(next, config.opt_start_seq ?? 1)}}
}
