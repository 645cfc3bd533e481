import type {JetStreamApi} from '../../core/jetstream/api.ts'
import {consumerInfo, listFilters} from '../../core/jetstream/consumers.ts'
import {checkName} from '../../core/jetstream/name.ts'
import {findFirstUnfinished} from '../../core/jetstream/read/consumer-start.ts'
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
  const from = {sequence: await findFirstUnfinished(api, info, warn)}
  if (unacknowledged === 0) return {subject, from}

  // Such a consumer skips the older messages of each subject.
  const others =
    config.deliver_policy === 'last_per_subject'
      ? 'acknowledged ones and those from before its start'
      : 'acknowledged ones'
  warn(
    `${name} has delivered up to sequence ${delivered}, with ${number(unacknowledged)} unacknowledged. The server does not say which, so ${others} may be shown, too`,
  )
  return {subject, from}
}
