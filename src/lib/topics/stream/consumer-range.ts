import type {Integer} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, consumerInfo, listFilters} from '#core/jetstream/api/consumers.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {findFirstUnfinished} from '#core/jetstream/read/consumer-start.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {type Position, parseExactTime} from '#core/jetstream/read/position.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** The messages that a consumer has not finished: those of its filters after its ack floor. */
export async function findUnfinished(
  api: JetStreamApi,
  stream: string,
  name: string,
  reporter: Reporter,
): Promise<{subject: string[]; from: Position}> {
  checkName('consumer', name)
  const info = await consumerInfo(api, stream, name)
  const {config, num_ack_pending: unacknowledged = 0} = info
  const delivered = info.delivered?.stream_seq ?? 0
  const subject = listFilters(config).filter((filter) => filter !== '>')
  const from = {sequence: await findFirstUnfinished(api, info, reporter)}
  if (unacknowledged > 0) {
    reporter.inform(
      `${name} has delivered up to sequence ${delivered}, with ${formatNumber(unacknowledged)} unacknowledged. The server does not report which ones, so the output may include acknowledged messages`,
    )
  }
  if (await skipsSome(api, info, from.sequence, reporter)) {
    reporter.inform(
      `${name} starts with the last message of each subject. The output may include earlier messages that it will not receive`,
    )
  }
  return {subject, from}
}

/** Whether messages from `first` on are older than a consumer for the last one of each subject. */
async function skipsSome(
  api: JetStreamApi,
  {stream_name: stream, config, created = ''}: ConsumerInfo,
  first: Integer,
  reporter: Reporter,
): Promise<boolean> {
  if (config.deliver_policy !== 'last_per_subject') return false
  return first < (await findSequence(api, stream, {time: parseExactTime(created) ?? 0}, reporter))
}
